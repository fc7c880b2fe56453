/** Runs the cases for the ACL rules that handlers declare. `case.ts` explains them. */

import { aclRulesOf } from '../../../scripts/acl-rules';
import { SCHEMAS_TOPIC, ZERO_UUID } from '../../../src/base/ids';
import { OPERATIONS } from '../../../src/protocol/acl-codes';
import type { AnyApi, ApiListener } from '../../../src/protocol/api';
import * as apis from '../../../src/protocol/apis';
import { decodeResponse, encodeBytes } from '../../../src/protocol/codec/codec';
import { Reader } from '../../../src/protocol/codec/reader';
import { Errors, errorName } from '../../../src/protocol/errors';
import { readResponseHeader, writeRequestFrame } from '../../../src/protocol/header';
import { NO_BYTES } from '../../../src/protocol/schema';
import { encodeAddress, encodePrincipal } from '../../../src/server/forwarding/envelope';
import type { AnyHandler } from '../../../src/server/handler';
import { handlers } from '../../../src/server/handlers';
import { servedVersions } from '../../../src/server/registry';
import { streamsJoin } from '../../support/topologies';
import { ADMIN_CASES } from './admin-cases';
import { BOTH, type Case, Scene, TOPICS, textOf } from './case';
import { type Client, type Clients, forVersion, startClients } from './clients';
import { GROUP_CASES } from './group-cases';
import { allExcept, alternativesOf, only, type TestAcl } from './permissions';
import { PLAIN_CASES, plainRequest } from './plain-cases';
import { produce, RECORD_CASES } from './record-cases';

const CASES = [...RECORD_CASES, ...GROUP_CASES, ...ADMIN_CASES, ...PLAIN_CASES];

const listenersOf = (handler: AnyHandler) => handler.listeners ?? handler.api.listeners;

/** Each case on each of its listeners, with the handler that serves it there. */
const ROWS = CASES.flatMap((tested) =>
  (tested.listener === undefined ? tested.api.listeners : [tested.listener]).map((listener) => {
    const { api, title } = tested;
    const handler = handlers.find((one) => one.api === api && listenersOf(one).includes(listener));
    if (handler === undefined) throw new Error(`a ${listener} does not serve ${api.name}`);
    const name = `${api.name}${title === undefined ? '' : ` ${title}`} (${listener})`;
    return { name, tested, listener, handler };
  }),
);
type Row = (typeof ROWS)[number];

let clients: Clients;

beforeAll(async () => {
  clients = await startClients();
  const scene = new Scene(clients, 0);
  await scene.createTopics(TOPICS);
  await produce(scene);
  const coordinatorKeys = [`group:${scene.idOf('topic-open')}:0`];
  for (const keyType of [0, 1, 2]) {
    await clients.admin.ask(apis.FindCoordinator, { keyType, coordinatorKeys });
  }
  await scene.settle();
});

afterAll(() => clients.world.outcome(clients.node.stop()));

/** The names of all authorization errors in a value, at any depth. */
function denialsIn(value: unknown): string[] {
  const codes = textOf(value).matchAll(/"(?:\w*E|e)rrorCode":(\d+)/g);
  const names = Array.from(codes, ([, code]) => errorName(Number(code)));
  return [...new Set(names)].filter((name) => name.endsWith('AUTHORIZATION_FAILED'));
}

/** Changes with every record that the node writes, to a partition or to the metadata log. */
function countRecords(): number {
  const { replicas, image } = clients.node.services;
  return [...replicas.all()].reduce((sum, { log }) => sum + (log?.endOffset ?? 0), image().offset);
}

/** Runs a case once, and reports what the client with these ACLs has achieved. */
async function runCase(row: Row, version: number, acls: readonly TestAcl[]) {
  const { tested, listener } = row;
  const client = await clients.clientWith(acls, listener);
  const scene = new Scene(clients, version);
  const responses: unknown[] = [];
  const secretId = scene.idOf('topic-secret');
  let hasWritten = false;
  let hasSentId = false;
  const reached = await tested.run(scene, async (draft) => {
    const before = countRecords();
    const response = await client.ask(tested.api, draft, version);
    hasWritten ||= countRecords() !== before;
    const sent = forVersion(tested.api.request.shape, version, draft as object);
    hasSentId ||= textOf(sent).includes(secretId);
    responses.push(response);
    return response;
  });
  const revealsTopicId = !hasSentId && textOf(responses).includes(secretId);
  return { reached, errors: denialsIn(responses), hasWritten, revealsTopicId };
}

const hasTopicIds = (api: AnyApi, version: number): boolean =>
  textOf(plainRequest(api, version)).includes('"topicId"');

/** Where a handler has a separate path for old versions, these versions take each path. */
function versionsOf({ tested, handler }: Row): number[] {
  const served = servedVersions(handler);
  const [from, to] = tested.versions ?? served;
  const [first, last] = [Math.max(from, served[0]), Math.min(to, served[1])];
  let lastWithNames = last;
  while (lastWithNames > first && hasTopicIds(tested.api, lastWithNames)) lastWithNames -= 1;
  return [...new Set([first, lastWithNames, last])];
}

/** The smallest sets of ACLs that satisfy all rules: one set for each alternative of a rule. */
function sufficientAcls({ rules, alsoNeeds }: Case): TestAcl[][] {
  const all = [...Object.keys(rules), ...(alsoNeeds ? [alsoNeeds] : [])].map(alternativesOf);
  const count = Math.max(...all.map((alternatives) => alternatives.length));
  return Array.from({ length: count }, (_, index) =>
    only(all.flatMap((alternatives) => alternatives[index] ?? alternatives.slice(0, 1))),
  );
}

/** The errors that the declaration promises to a client without the ACL. */
function declaredErrors({ tested, handler }: Row, rule: string, version: number): string[] {
  const { name } = tested.api;
  // The response has no error code before version 3, so it is just empty.
  if (tested.omitsSilently === rule || (name === 'DescribeLogDirs' && version < 3)) return [];
  // The topic is created without an error, but a separate field says why its settings are missing.
  if (name === 'CreateTopics' && rule.startsWith('DESCRIBE_CONFIGS')) {
    return ['TOPIC_AUTHORIZATION_FAILED'];
  }
  const error = /^\w+_AUTHORIZATION_FAILED/.exec(aclRulesOf(handler)[rule] ?? '')?.[0];
  return error === undefined ? [] : [error];
}

test('each declared rule has a case, and each case tests only declared rules', () => {
  const label = (handler: AnyHandler, rule: string) =>
    `${handler.api.name} (${listenersOf(handler)}): ${rule}`;
  const declared = handlers.flatMap((handler) =>
    Object.keys(aclRulesOf(handler)).map((rule) => label(handler, rule)),
  );
  const tested = ROWS.flatMap(({ handler, tested }) =>
    Object.keys(tested.rules).map((rule) => label(handler, rule)),
  );
  // Only version 6 can enable two-phase commit. The rule needs a case as soon as that is served.
  if (apis.InitProducerId.servedVersions[1] < 6) {
    const rule = 'TWO_PHASE_COMMIT on the transactional id, if the request enables it';
    tested.push(`InitProducerId (broker): ${rule}`);
  }
  expect([...new Set(tested)].sort()).toEqual(declared.sort());
});

test('only the APIs that need no ACL in Kafka declare none', () => {
  const open = handlers.filter((handler) => Object.keys(aclRulesOf(handler)).length === 0);
  expect(open.map(({ api }) => api.name).sort()).toEqual([
    'ApiVersions',
    'ExpireDelegationToken',
    'GetTelemetrySubscriptions',
    'PushTelemetry',
    'RenewDelegationToken',
    'SaslAuthenticate',
    'SaslHandshake',
  ]);
});

describe.each(ROWS)('$name', (row) => {
  const { tested } = row;

  test('needs only the declared ACLs', async () => {
    for (const acls of sufficientAcls(tested)) {
      for (const version of versionsOf(row)) {
        const { reached = BOTH, errors } = await runCase(row, version, acls);
        expect({ version, reached, errors }).toEqual({ version, reached: BOTH, errors: [] });
      }
    }
  });

  test.each(Object.entries(tested.rules))('needs %s', async (rule, stillReached) => {
    const denied = [rule, ...(tested.alsoDenied ? [tested.alsoDenied] : [])];
    const permissions = denied.flatMap(alternativesOf);
    const acls = allExcept(permissions);
    const protectsTopic = permissions.some(({ type }) => type === 'topic');
    for (const version of versionsOf(row)) {
      const {
        reached = [],
        errors,
        hasWritten,
        revealsTopicId,
      } = await runCase(row, version, acls);
      const expected = { reached: stillReached, errors: declaredErrors(row, rule, version) };
      const isRejected = stillReached.length === 0 && expected.errors.length > 0;
      expect({ version, reached, errors, revealsTopicId, hasWritten }).toEqual({
        version,
        ...expected,
        revealsTopicId: revealsTopicId && !protectsTopic,
        hasWritten: hasWritten && !isRejected,
      });
    }
  });
});

/** The fields of requests that name a topic or a group. */
const NAME_FIELDS = [
  ...['name', 'topic', 'topicName', 'topicNames', 'subscribedTopicNames', 'resourceName'],
  ...['groupId', 'groupIds', 'groups', 'groupsNames', 'key', 'coordinatorKeys'],
];

/** As in Kafka, these look for the name first, because ACLs and clients that retry need that. */
const REVEAL_TOPIC_IDS = ['Produce', 'Fetch', 'Metadata', 'DeleteTopics'];

test('no API tells a client without ACLs whether a topic or group exists', async () => {
  const scene = new Scene(clients, 0);
  await scene.createTopics(['there']);
  const topics = scene.topics({ partitions: [{ committedOffset: 1n }] });
  await clients.admin.ask(apis.OffsetCommit, { groupId: 'there', topics });
  const ids = [scene.idOf('there'), 'AAAAAAAAAAAAAAAAAAAAAw'] as const;

  const revealing = new Set<string>();
  const compare = async (api: AnyApi, version: number, listener: ApiListener) => {
    const client = await clients.clientWith([], listener);
    const ask = async (name: string, topicId: string, more: object) => {
      const names = Object.fromEntries(NAME_FIELDS.map((field) => [field, name]));
      const draft = plainRequest(api, version, { ...names, topicId, ...more });
      const response = await client.ask(api, draft, version);
      return textOf(response).replaceAll(name, '').replaceAll(topicId, '');
    };
    const differ = async ([realId, unknownId]: readonly [string, string], more: object) =>
      (await ask('there', realId, more)) !== (await ask('never', unknownId, more));
    const configTypes = [{ resourceType: 2 }, { resourceType: 32 }];
    for (const more of api.name.endsWith('Configs') ? configTypes : [{}]) {
      if (await differ([ZERO_UUID, ZERO_UUID], more)) revealing.add(`${api.name}: names`);
    }
    const usesIds = hasTopicIds(api, version);
    const byId = api.name === 'DeleteTopics' ? { name: null } : {};
    if (usesIds && (await differ(ids, byId))) revealing.add(api.name);
    if (api.name === 'Fetch' && (await differ(ids, { replicaId: 2 }))) revealing.add('replica');
  };
  // The dispatcher rejects the other requests before a handler can look at a name.
  const checking = handlers.filter(({ requires, checks }) => !requires && checks);
  for (const handler of checking.filter(({ api }) => api !== apis.CreateDelegationToken)) {
    for (const listener of listenersOf(handler)) {
      for (const version of new Set(servedVersions(handler))) {
        await compare(handler.api, version, listener);
      }
    }
  }
  expect([...revealing].sort()).toEqual([...REVEAL_TOPIC_IDS].sort());
});

const clientWithOnly = (...rules: string[]) =>
  clients.clientWith(only(rules.flatMap(alternativesOf)), 'broker');

test('DeleteTopics reveals names and missing topics only with DESCRIBE', async () => {
  const topicId = new Scene(clients, 0).idOf('topic-secret');
  const topics = [{ name: null, topicId }, { name: 'topic-missing' }];
  const resultsFor = async (client: Client) => {
    const { responses } = await client.ask(apis.DeleteTopics, { topics, timeoutMs: 1000 });
    return responses.map(({ name, errorCode }) => `${name} ${errorName(errorCode)}`);
  };
  expect(await resultsFor(await clientWithOnly())).toEqual([
    'null TOPIC_AUTHORIZATION_FAILED',
    'topic-missing TOPIC_AUTHORIZATION_FAILED',
  ]);
  expect(await resultsFor(await clientWithOnly('DESCRIBE on the topic'))).toEqual([
    'topic-secret TOPIC_AUTHORIZATION_FAILED',
    'topic-missing UNKNOWN_TOPIC_OR_PARTITION',
  ]);
});

test('responses list exactly the operations that the client may use', async () => {
  const client = await clientWithOnly(
    'WRITE on the topic',
    'DELETE on the group',
    'ALTER on the cluster',
  );
  const withDescribe = (operation: keyof typeof OPERATIONS) =>
    (1 << OPERATIONS[operation]) | (1 << OPERATIONS.describe);
  const includes = {
    includeTopicAuthorizedOperations: true,
    includeClusterAuthorizedOperations: true,
    includeAuthorizedOperations: true,
  };
  const request = { ...includes, topics: [{ name: 'topic-open' }] };
  const ofTopics = { topics: [{ topicAuthorizedOperations: withDescribe('write') }] };
  const ofCluster = { clusterAuthorizedOperations: withDescribe('alter') };
  expect(await client.ask(apis.Metadata, request, 10)).toMatchObject({ ...ofTopics, ...ofCluster });
  expect(await client.ask(apis.DescribeTopicPartitions, request)).toMatchObject(ofTopics);
  expect(await client.ask(apis.DescribeCluster, includes)).toMatchObject(ofCluster);

  const groupId = 'group-of-streams';
  await clients.admin.ask(apis.StreamsGroupHeartbeat, { ...streamsJoin('topic-open'), groupId });
  const ofGroups = { groups: [{ authorizedOperations: withDescribe('delete') }] };
  const groups = { ...includes, groups: [groupId], groupIds: [groupId] };
  expect(await client.ask(apis.StreamsGroupDescribe, groups)).toMatchObject(ofGroups);
  expect(await client.ask(apis.DescribeGroups, groups, 5)).toMatchObject(ofGroups);
});

test('a member of a streams group learns which internal topics it may not create', async () => {
  const client = await clientWithOnly('READ on the group', 'DESCRIBE on the topic');
  const join = { ...streamsJoin('topic-open,+topic-changelog'), groupId: 'group-without-topics' };
  const { status } = await client.ask(apis.StreamsGroupHeartbeat, join);
  expect(status?.at(-1)?.statusDetail).toBe(
    'Internal topics are missing: topic-changelog; ' +
      'Unauthorized to CREATE on topics topic-changelog.',
  );
});

test('DescribeAcls returns the ACLs that match the filter, sorted and by resource', async () => {
  const acl = { principal: 'User:listed', operation: OPERATIONS.read, permissionType: 3 };
  const creation = (resourceType: number, resourcePatternType: number, host: string) => ({
    ...acl,
    resourceType,
    resourceName: 'a',
    resourcePatternType,
    host,
  });
  const creations = [
    creation(3, 3, '*'),
    creation(2, 4, '*'),
    creation(2, 3, '10.0.0.2'),
    creation(2, 3, '10.0.0.1'),
  ];
  await clients.admin.ask(apis.CreateAcls, { creations });
  const { resources } = await clients.admin.ask(apis.DescribeAcls, {
    resourceTypeFilter: 1,
    patternTypeFilter: 1,
    operation: 1,
    permissionType: 1,
    resourceNameFilter: null,
    hostFilter: null,
    principalFilter: acl.principal,
  });
  const listed = (resourceType: number, patternType: number, ...hosts: string[]) => {
    const acls = hosts.map((host) => ({ ...acl, host }));
    return { resourceType, resourceName: 'a', patternType, acls };
  };
  expect(resources).toEqual([
    listed(2, 3, '10.0.0.1', '10.0.0.2'),
    listed(2, 4, '*'),
    listed(3, 3, '*'),
  ]);
});

test.each([
  ['__consumer_offsets', 'Remove __consumer_offsets from the topology'],
  ['topic-open,>a b', 'The topology has invalid topic names: a b.'],
])('not even a super user may use the topology %s', async (topology, message) => {
  expect(await clients.admin.ask(apis.StreamsGroupHeartbeat, streamsJoin(topology))).toMatchObject({
    errorCode: Errors.STREAMS_INVALID_TOPOLOGY,
    errorMessage: expect.stringContaining(message),
  });
});

test.each([
  ['controller', SCHEMAS_TOPIC, ['CLUSTER_ACTION on the cluster'], 'NONE'],
  ['controller', SCHEMAS_TOPIC, [], 'TOPIC_AUTHORIZATION_FAILED'],
  ['controller', 'other', ['CLUSTER_ACTION on the cluster'], 'TOPIC_AUTHORIZATION_FAILED'],
  ['broker', SCHEMAS_TOPIC, ['CLUSTER_ACTION on the cluster'], 'TOPIC_AUTHORIZATION_FAILED'],
] as const)(
  'only a node creates the topic for schemas without its ACL: %s, %s, %j',
  async (listener, name, rules, error) => {
    const client = await clients.clientWith(only(rules.flatMap(alternativesOf)), listener);
    const topics = [{ name, numPartitions: 1, replicationFactor: 1 }];
    const response = await client.ask(apis.CreateTopics, { topics, validateOnly: true });
    expect(response.topics).toMatchObject([{ errorCode: Errors[error] }]);
  },
);

test('a new ACL adds a topic to the subscription with a regular expression', async () => {
  const client = await clientWithOnly('READ on the group');
  const scene = new Scene(clients, 0);
  const join = {
    groupId: scene.name('group'),
    memberId: 'A',
    memberEpoch: 0,
    rebalanceTimeoutMs: 1000,
    subscribedTopicRegex: 'topic-open',
    topicPartitions: [],
  };
  const assigned = async () =>
    scene.mentioned('topic', await client.ask(apis.ConsumerGroupHeartbeat, join));
  expect(await assigned()).toEqual([]);
  const acls = only(alternativesOf('DESCRIBE on the topic'));
  const filter = { hostFilter: client.host, resourceTypeFilter: 2, patternTypeFilter: 1 };
  const creations = acls.map((acl) => ({ ...acl, host: client.host }));
  await clients.admin.ask(apis.CreateAcls, { creations });
  await clients.world.advance(1000);
  const withAcl = await assigned();
  // Other tests use this client too.
  const any = { resourceNameFilter: null, principalFilter: null, operation: 1, permissionType: 1 };
  await clients.admin.ask(apis.DeleteAcls, { filters: [{ ...filter, ...any }] });
  expect(withAcl).toEqual(['open']);
});

test('the log says which ACL a client or another node lacks', async () => {
  const client = await clientWithOnly();
  await client.ask(apis.DescribeProducers, { topics: [{ name: 'other', partitionIndexes: [0] }] });
  await client.ask(apis.ReadShareGroupState, {});
  // The log does not repeat a line at once, so it may be that of an earlier test.
  const line = (event: string, fields: object) => ({
    level: 'warn',
    event,
    fields: expect.objectContaining({
      user: 'User:alice',
      clientHost: expect.stringMatching(/^client-/),
      ...fields,
    }),
  });
  const lines = [
    line('denied: the user needs an ACL', { operation: 'READ', topic: expect.any(String) }),
    line('denied: if this user is another node, add it to super.users', {
      operation: 'CLUSTER_ACTION',
    }),
  ];
  for (const one of lines) expect(clients.linesAbout(one.event)).toContainEqual(one);
});

test('the controller checks the user and host in an Envelope', async () => {
  const acls = only(alternativesOf('CREATE on the topic'));
  const creations = acls.map((acl) => ({ ...acl, principal: 'User:carol', host: '10.0.0.7' }));
  await clients.admin.ask(apis.CreateAcls, { creations });
  // The ACLs of the broker that forwards must not count.
  const broker = await clients.clientWith(allExcept([]), 'controller');
  const forward = async (name: string, host: string) => {
    const topic = { name: 'topic-new', numPartitions: 1, replicationFactor: 1, assignments: [] };
    const request = { topics: [{ ...topic, configs: [] }], timeoutMs: 1000, validateOnly: true };
    const frame = encodeBytes((writer) =>
      writeRequestFrame(writer, apis.CreateTopics, 7, 1, 'client', request),
    );
    const { responseData } = await broker.ask(apis.Envelope, {
      requestData: frame.subarray(4),
      requestPrincipal: encodePrincipal({ type: 'User', name }),
      clientHostAddress: encodeAddress(host),
    });
    const reader = new Reader(responseData ?? NO_BYTES);
    readResponseHeader(reader, apis.CreateTopics, 7);
    return decodeResponse(apis.CreateTopics, 7, reader).topics[0]?.errorCode;
  };
  expect(await forward('carol', '10.0.0.8')).toBe(Errors.TOPIC_AUTHORIZATION_FAILED);
  expect(await forward('dave', '10.0.0.7')).toBe(Errors.TOPIC_AUTHORIZATION_FAILED);
  expect(await forward('carol', '10.0.0.7')).toBe(Errors.NONE);
});
