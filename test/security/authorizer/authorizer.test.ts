import type { Acl } from '../../../src/metadata/image/access';
import { MetadataImage } from '../../../src/metadata/image/image';
import { silentLogger } from '../../../src/platform/logging/logger';
import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCES } from '../../../src/protocol/acl-codes';
import { StandardAuthorizer } from '../../../src/security/authorizer/authorizer';
import type { AclOperation, Resource } from '../../../src/security/authorizer/operations';
import { seededRandom } from '../../support/seeded-random';

let nextId = 0;

/** An ACL for topics. By default it allows alice to read the topic `t` from everywhere. */
function acl(changes: Partial<Acl> = {}): Acl {
  nextId += 1;
  return {
    id: `acl-${nextId}`,
    resourceType: RESOURCES.topic,
    resourceName: 't',
    patternType: PATTERN_TYPES.literal,
    principal: 'User:alice',
    host: '*',
    operation: OPERATIONS.read,
    permissionType: PERMISSIONS.allow,
    ...changes,
  };
}

function imageWith(acls: readonly Acl[]): MetadataImage {
  const aclsById = MetadataImage.empty.aclsById.change();
  for (const one of acls) aclsById.set(one.id, one);
  return new MetadataImage({ ...MetadataImage.empty, aclsById: aclsById.build() });
}

function authorizerWith(acls: readonly Acl[], options: { allowsWithoutAcl?: boolean } = {}) {
  const authorizer = new StandardAuthorizer({
    superUsers: new Set(['User:admin']),
    allowsWithoutAcl: options.allowsWithoutAcl ?? false,
    logger: silentLogger,
  });
  const ids = new Set(acls.map(({ id }) => id));
  authorizer.apply(imageWith(acls), { before: MetadataImage.empty, acls: ids });
  return authorizer;
}

const client = (name: string, clientHost = '10.1.2.3') => ({
  principal: { type: 'User', name },
  clientHost,
});
const topic = (name: string): Resource => ({ type: 'topic', name });

describe('the authorizer', () => {
  const mayAlice = (operation: AclOperation, name: string, ...acls: readonly Partial<Acl>[]) =>
    authorizerWith(acls.map(acl)).isAllowed(client('alice'), operation, topic(name));

  test('denies what no ACL allows', () => {
    expect(mayAlice('read', 't')).toBe(false);
    expect(mayAlice('read', 't', {})).toBe(true);
    expect(mayAlice('write', 't', {})).toBe(false);
    expect(mayAlice('read', 'other', {})).toBe(false);
    expect(mayAlice('read', 't', { principal: 'User:bob' })).toBe(false);
    expect(mayAlice('read', 't', { principal: 'User:*' })).toBe(true);
    expect(mayAlice('read', 't', { resourceType: RESOURCES.group })).toBe(false);
  });

  test('matches literal, prefixed and wildcard patterns', () => {
    const prefixed = { patternType: PATTERN_TYPES.prefixed, resourceName: 'app-' };
    expect(mayAlice('read', 'app-1', prefixed)).toBe(true);
    expect(mayAlice('read', 'app-', prefixed)).toBe(true);
    expect(mayAlice('read', 'app', prefixed)).toBe(false);
    expect(mayAlice('read', 'app-1', { resourceName: 'app-' })).toBe(false);
    expect(mayAlice('read', 'anything', { resourceName: '*' })).toBe(true);
    const star = { patternType: PATTERN_TYPES.prefixed, resourceName: '*' };
    expect(mayAlice('read', 'anything', star)).toBe(false);
  });

  test('prefers an ACL that denies', () => {
    const deny = { permissionType: PERMISSIONS.deny };
    expect(mayAlice('read', 't', {}, deny)).toBe(false);
    expect(mayAlice('read', 't', {}, { ...deny, resourceName: '*', principal: 'User:*' })).toBe(
      false,
    );
    expect(mayAlice('read', 't', {}, { ...deny, operation: OPERATIONS.all })).toBe(false);
    expect(mayAlice('read', 't', {}, { ...deny, operation: OPERATIONS.write })).toBe(true);
  });

  test.each([
    ['describe', ['read', 'write', 'delete', 'alter', 'describe', 'all']],
    ['describeConfigs', ['alterConfigs', 'describeConfigs', 'all']],
    ['read', ['read', 'all']],
  ] as const)('allows %s to those that may %p', (operation, including) => {
    const allowing = Object.entries(OPERATIONS)
      .filter(([, number]) => mayAlice(operation, 't', { operation: number }))
      .map(([name]) => name);
    expect(allowing.sort()).toEqual([...including].sort());
  });

  test('does not deny describing a topic that a user must not read', () => {
    const mayNotRead = { permissionType: PERMISSIONS.deny };
    const mayWrite = { operation: OPERATIONS.write };
    expect(mayAlice('describe', 't', mayNotRead, mayWrite)).toBe(true);
  });

  test('matches hosts and networks', () => {
    const from = (clientHost: string, host: string) =>
      authorizerWith([acl({ host })]).isAllowed(client('alice', clientHost), 'read', topic('t'));
    expect(from('10.1.2.3', '10.1.2.3')).toBe(true);
    expect(from('10.1.2.3', '10.1.2.4')).toBe(false);
    expect(from('10.1.2.3', '10.1.0.0/16')).toBe(true);
    expect(from('10.2.2.3', '10.1.0.0/16')).toBe(false);
    expect(from('::ffff:10.1.2.3', '10.1.0.0/16')).toBe(true);
    expect(from('2001:db8::7', '2001:db8::/32')).toBe(true);
    expect(from('2001:db9::7', '2001:db8::/32')).toBe(false);
    expect(from('10.1.2.3', '::/0')).toBe(false);
    expect(from('::1', '0:0:0:0:0:0:0:1')).toBe(true);
    expect(from('10.1.2.3', 'not/a/network')).toBe(false);
  });

  test('allows super users everything', () => {
    const deny = acl({ permissionType: PERMISSIONS.deny, principal: 'User:*' });
    const authorizer = authorizerWith([deny]);
    expect(authorizer.isAllowed(client('admin'), 'read', topic('t'))).toBe(true);
    expect(authorizer.isAllowedOnAny(client('admin'), 'read', 'topic')).toBe(true);
  });

  test('can allow everyone to use resources without ACLs', () => {
    const authorizer = authorizerWith([acl()], { allowsWithoutAcl: true });
    expect(authorizer.isAllowed(client('bob'), 'read', topic('other'))).toBe(true);
    expect(authorizer.isAllowed(client('bob'), 'read', topic('t'))).toBe(false);
  });

  test.each([PATTERN_TYPES.literal, PATTERN_TYPES.prefixed])(
    'opens a resource to everyone when its last ACL of pattern type %i is deleted',
    (patternType) => {
      const [first, last] = [acl({ patternType }), acl({ patternType, principal: 'User:carol' })];
      const authorizer = authorizerWith([first, last], { allowsWithoutAcl: true });
      const mayBobWithout = (deleted: Acl, ...kept: readonly Acl[]) => {
        const before = imageWith([deleted, ...kept]);
        authorizer.apply(imageWith(kept), { before, acls: new Set([deleted.id]) });
        return authorizer.isAllowed(client('bob'), 'read', topic('t'));
      };
      expect([mayBobWithout(first, last), mayBobWithout(last)]).toEqual([false, true]);
    },
  );

  test('distinguishes principals with the same name by their type', () => {
    const authorizer = authorizerWith([acl()]);
    for (const name of ['admin', 'alice']) {
      const group = { ...client(name), principal: { type: 'Group', name } };
      expect(authorizer.isAllowed(group, 'read', topic('t'))).toBe(false);
    }
  });

  test('knows whether a user may write to any topic', () => {
    const write = { operation: OPERATIONS.write };
    const deny = { ...write, permissionType: PERMISSIONS.deny };
    const prefixed = { patternType: PATTERN_TYPES.prefixed };
    const may = (...acls: readonly Partial<Acl>[]) =>
      authorizerWith(acls.map(acl)).isAllowedOnAny(client('alice'), 'write', 'topic');
    expect(may()).toBe(false);
    expect(may(write)).toBe(true);
    expect(may({})).toBe(false);
    expect(may(write, deny)).toBe(false);
    expect(may({ ...write, resourceName: 'to' }, { ...deny, ...prefixed })).toBe(false);
    expect(may({ ...write, ...prefixed }, deny)).toBe(true);
    expect(may(write, { ...deny, resourceName: '*' })).toBe(false);
    expect(may({ operation: OPERATIONS.all })).toBe(true);
    expect(may({ ...write, principal: 'User:*' })).toBe(true);
    expect(may({ ...write, principal: 'User:bob' })).toBe(false);
    expect(may({ ...write, host: '10.9.9.9' })).toBe(false);
    expect(may({ ...write, resourceType: RESOURCES.transactionalId })).toBe(false);
    expect(may(write, { ...deny, ...prefixed })).toBe(false);
    const allButSome = { ...deny, ...prefixed, resourceName: 'h' };
    expect(may({ ...write, resourceName: '*' }, allButSome)).toBe(true);
  });

  test('forgets a deleted ACL when it looks for any topic', () => {
    const write = acl({ operation: OPERATIONS.write });
    const authorizer = authorizerWith([write]);
    authorizer.apply(imageWith([]), { before: imageWith([write]), acls: new Set([write.id]) });
    expect(authorizer.isAllowedOnAny(client('alice'), 'write', 'topic')).toBe(false);
  });

  test.each(['User:alice', 'User:*'])('finds the ACL for %s that denies a request', (principal) => {
    const deny = { principal, permissionType: PERMISSIONS.deny };
    const others = [
      acl({ principal }),
      acl({ ...deny, host: '10.9.9.9' }),
      acl({ ...deny, operation: OPERATIONS.write }),
      acl({ ...deny, resourceName: 'other' }),
    ];
    const denying = acl(deny);
    const find = (acls: readonly Acl[]) =>
      authorizerWith(acls).denyingAcl(client('alice'), 'read', topic('t'));
    expect([find(others), find([...others, denying])]).toEqual([undefined, denying]);
  });
});

/** The rules of Kafka's StandardAuthorizer without any index. */
function decideSlowly(
  acls: readonly Acl[],
  { principal, clientHost }: ReturnType<typeof client>,
  operation: AclOperation,
  resource: Resource,
): boolean {
  const included = {
    describe: ['read', 'write', 'delete', 'alter'],
    describeConfigs: ['alterConfigs'],
  } as Record<string, (keyof typeof OPERATIONS)[]>;
  const matching = acls.filter((one) => {
    const { resourceName, patternType, permissionType } = one;
    const isNamed =
      patternType === PATTERN_TYPES.prefixed
        ? resource.name.startsWith(resourceName)
        : resourceName === resource.name || resourceName === '*';
    const operations = [OPERATIONS.all, OPERATIONS[operation]] as number[];
    if (permissionType === PERMISSIONS.allow) {
      operations.push(...(included[operation] ?? []).map((name) => OPERATIONS[name]));
    }
    return (
      one.resourceType === RESOURCES[resource.type] &&
      isNamed &&
      [`User:${principal.name}`, 'User:*'].includes(one.principal) &&
      [clientHost, '*'].includes(one.host) &&
      operations.includes(one.operation)
    );
  });
  return (
    matching.length > 0 &&
    matching.every(({ permissionType }) => permissionType === PERMISSIONS.allow)
  );
}

test('the index finds the same results as a search through all ACLs, while ACLs come and go', () => {
  const next = seededRandom('acls');
  const pick = <T>(values: readonly T[]): T => values[next(values.length)] as T;
  const names = ['*', 'a', 'ab', 'abc', 'abd', 'b', 'ba', ''];
  const users = ['alice', 'bob', '*'];
  const hosts = ['*', '*', '10.0.0.1', '10.0.0.2'];
  const operations = Object.keys(OPERATIONS).filter((name) => name !== 'all') as AclOperation[];
  const types = ['topic', 'group'] as const;
  const randomAcl = () =>
    acl({
      resourceType: RESOURCES[pick(types)],
      resourceName: pick(names),
      patternType: pick([PATTERN_TYPES.literal, PATTERN_TYPES.prefixed]),
      principal: `User:${pick(users)}`,
      host: pick(hosts),
      operation: pick(Object.values(OPERATIONS)),
      permissionType: pick([PERMISSIONS.allow, PERMISSIONS.allow, PERMISSIONS.deny]),
    });
  const authorizer = authorizerWith([]);
  let acls: readonly Acl[] = [];
  const answers = { allowed: 0, denied: 0 };
  for (let round = 0; round < 300; round += 1) {
    const kept = acls.filter(() => next(10) > 0);
    const added = Array.from({ length: next(4) }, randomAcl);
    const changed = new Set([...acls, ...added].map(({ id }) => id));
    for (const { id } of kept) changed.delete(id);
    const before = imageWith(acls);
    acls = [...kept, ...added];
    authorizer.apply(imageWith(acls), { before, acls: changed });
    for (let question = 0; question < 20; question += 1) {
      const who = client(pick(['alice', 'bob', 'carol']), pick(['10.0.0.1', '10.0.0.2']));
      const what = pick(operations);
      const resource = { type: pick(types), name: pick(names) };
      const expected = decideSlowly(acls, who, what, resource);
      const actual = authorizer.isAllowed(who, what, resource);
      if (actual !== expected) expect({ who, what, resource, actual, acls }).toEqual({ expected });
      answers[actual ? 'allowed' : 'denied'] += 1;
    }
  }
  expect(answers.allowed).toBeGreaterThan(300);
  expect(answers.denied).toBeGreaterThan(500);
});
