import { OPERATIONS, PATTERN_TYPES, PERMISSIONS, RESOURCES } from '../../../src/protocol/acl-codes';
import { CreateAcls } from '../../../src/protocol/apis/create-acls';
import { DeleteAcls } from '../../../src/protocol/apis/delete-acls';
import { errorName } from '../../../src/protocol/errors';
import { ControllerHarness, names } from '../controller-harness';

const ANY = 1;

/** By default, allows alice to read the topic `orders`. */
const acl = (changes = {}) => ({
  resourceType: RESOURCES.topic,
  resourceName: 'orders',
  resourcePatternType: PATTERN_TYPES.literal,
  principal: 'User:alice',
  host: '*',
  operation: OPERATIONS.read,
  permissionType: PERMISSIONS.allow,
  ...changes,
});

/** By default, matches all ACLs. */
const filter = (changes = {}) => ({
  resourceTypeFilter: ANY,
  resourceNameFilter: null,
  patternTypeFilter: ANY,
  principalFilter: null,
  hostFilter: null,
  operation: ANY,
  permissionType: ANY,
  ...changes,
});

const create = (harness: ControllerHarness, ...creations: ReturnType<typeof acl>[]) =>
  harness.request(CreateAcls, { creations }).results;

const storedAcls = ({ image }: ControllerHarness) => [...image.aclsById.values()];

describe('CreateAcls', () => {
  test('stores each ACL once, and responds to duplicates as if they were new', () => {
    const harness = new ControllerHarness();
    const success = { errorCode: 0, errorMessage: null };
    const other = acl({ operation: OPERATIONS.write });
    expect(create(harness, acl(), acl(), other)).toEqual([success, success, success]);
    expect(create(harness, acl())).toEqual([success]);
    expect(storedAcls(harness)).toHaveLength(2);
    expect(storedAcls(harness)).toContainEqual(
      expect.objectContaining({ resourceName: 'orders', patternType: PATTERN_TYPES.literal }),
    );
  });

  test.each([
    [{ resourceType: RESOURCES.cluster }, 'needs the resource name kafka-cluster'],
    [{ resourceName: '' }, 'Invalid empty resource name'],
    [{ resourceType: ANY }, 'Invalid resourceType'],
    [{ resourcePatternType: PATTERN_TYPES.match }, 'Invalid patternType'],
    [{ operation: ANY }, 'Invalid operation'],
    [{ permissionType: ANY }, 'Invalid permissionType'],
    [{ principal: 'alice' }, "The principal 'alice' has no type"],
    [{ host: '' }, 'The host is empty'],
    [{ host: '10.0.0.0/33' }, 'Invalid CIDR notation'],
  ])('rejects %j and creates the other ACLs', (changes, message) => {
    const harness = new ControllerHarness();
    const [wrong, right] = create(harness, acl(changes), acl());
    expect(errorName(wrong?.errorCode ?? 0)).toBe('INVALID_REQUEST');
    expect(wrong?.errorMessage).toContain(message);
    expect(right?.errorCode).toBe(0);
    expect(storedAcls(harness)).toHaveLength(1);
  });

  test('accepts networks only from metadata version 4.4-IV1 on', () => {
    const [old] = create(new ControllerHarness({}, 31), acl({ host: '10.0.0.0/8' }));
    expect(errorName(old?.errorCode ?? 0)).toBe('UNSUPPORTED_VERSION');
    const [current] = create(new ControllerHarness({}, 32), acl({ host: '10.0.0.0/8' }));
    expect(current?.errorCode).toBe(0);
  });

  test.each([
    { resourceType: RESOURCES.group },
    { resourceType: RESOURCES.cluster, resourceName: 'kafka-cluster' },
    { resourceName: 'other' },
    { resourcePatternType: PATTERN_TYPES.prefixed },
    { principal: 'User:bob' },
    { host: '10.0.0.1' },
    { permissionType: PERMISSIONS.deny },
  ])('stores an ACL that differs from another only in %j', (changes) => {
    const harness = new ControllerHarness();
    create(harness, acl(), acl(changes));
    expect(storedAcls(harness)).toHaveLength(2);
  });
});

describe('DeleteAcls', () => {
  const prefixed = acl({ resourceName: 'or', resourcePatternType: PATTERN_TYPES.prefixed });
  const wildcard = acl({ resourceName: '*' });
  const ofGroup = acl({ resourceType: RESOURCES.group, resourceName: 'app', host: '10.0.0.1' });

  test.each([
    [{}, ['*', 'app', 'or', 'orders']],
    [{ resourceTypeFilter: RESOURCES.topic }, ['*', 'or', 'orders']],
    [{ resourceNameFilter: 'orders' }, ['orders']],
    [
      { resourceNameFilter: 'orders', patternTypeFilter: PATTERN_TYPES.match },
      ['*', 'or', 'orders'],
    ],
    [{ patternTypeFilter: PATTERN_TYPES.prefixed }, ['or']],
    [{ hostFilter: '10.0.0.1' }, ['app']],
    [{ principalFilter: 'User:bob' }, []],
    [{ operation: OPERATIONS.write }, []],
    [{ permissionType: PERMISSIONS.deny }, []],
  ])('deletes what matches %j', (changes, names) => {
    const harness = new ControllerHarness();
    create(harness, acl(), prefixed, wildcard, ofGroup);
    const response = harness.request(DeleteAcls, { filters: [filter(changes)] });
    const [result] = response.filterResults;
    expect(result).toMatchObject({ errorCode: 0, errorMessage: null });
    expect(result?.matchingAcls.map(({ resourceName }) => resourceName).sort()).toEqual(names);
    expect(storedAcls(harness)).toHaveLength(4 - names.length);
  });

  test('reports an ACL for each filter that it matches, but deletes it once', () => {
    const harness = new ControllerHarness();
    create(harness, acl());
    const response = harness.request(DeleteAcls, { filters: [filter(), filter()] });
    expect(response.filterResults.map(({ matchingAcls }) => matchingAcls.length)).toEqual([1, 1]);
    expect(storedAcls(harness)).toEqual([]);
  });

  test('rejects a filter with an unknown number', () => {
    const filters = [filter({ resourceTypeFilter: 99 }), filter({ operation: 99 })];
    const { filterResults } = new ControllerHarness().request(DeleteAcls, { filters });
    expect(filterResults).toMatchObject([
      { errorMessage: 'Unknown patternFilter.' },
      { errorMessage: 'Unknown entryFilter.' },
    ]);
  });

  test.each([{ patternTypeFilter: 99 }, { permissionType: 99 }])('rejects %j', (changes) => {
    const response = new ControllerHarness().request(DeleteAcls, { filters: [filter(changes)] });
    expect(names(response.filterResults)).toEqual(['INVALID_REQUEST']);
  });

  test.each([
    ['list too many ACLs', 200, 102, filter()],
    ['need too many comparisons', 1000, 2001, filter({ resourceTypeFilter: RESOURCES.group })],
  ])('deletes nothing if the filters %s', (_what, aclCount, filterCount, repeated) => {
    const harness = new ControllerHarness();
    create(
      harness,
      ...Array.from({ length: aclCount }, (_, id) => acl({ resourceName: `t${id}` })),
    );
    const response = harness.request(DeleteAcls, { filters: Array(filterCount).fill(repeated) });
    expect(new Set(names(response.filterResults))).toEqual(new Set(['INVALID_REQUEST']));
    expect(harness.image.aclsById.size).toBe(aclCount);
  });
});
