/** What a client may do, and which address it gets for a broker. */
import { SCHEMAS_TOPIC } from '../../src/base/ids';
import { monotonicMs } from '../../src/base/times';
import type { Broker } from '../../src/metadata/image/brokers';
import type { LogFields, Platform } from '../../src/platform/platform';
import type { AnyApi } from '../../src/protocol/api';
import { FindCoordinator } from '../../src/protocol/apis/find-coordinator';
import { Heartbeat } from '../../src/protocol/apis/heartbeat';
import { Metadata } from '../../src/protocol/apis/metadata';
import type { Authorizer } from '../../src/security/authorizer/authorizer';
import { ClientAddresses } from '../../src/server/client-addresses';
import type { InFlightRequest } from '../../src/server/connection/in-flight-request';
import type { Services } from '../../src/server/services';
import { Session } from '../../src/server/session';
import { imageOf, registered, topic } from '../metadata/record-builders';
import { testSettings } from '../support/settings';

const OWN = { host: '172.18.0.2', port: 9092 };
const [GATEWAY, NEIGHBOUR] = ['172.18.0.1', '172.18.0.3'];
const ROUTES = 'eth0\t00000000\t010012AC\t0003\t0\t0\t0\t00000000\t0\t0\t0';

const sessionWith = (changes: Parameters<Session['with']>[0]) =>
  new Session({
    connectionId: 1,
    listener: 'PLAINTEXT',
    listenerType: 'broker',
    securityProtocol: 'PLAINTEXT',
    clientHost: NEIGHBOUR,
    clientPort: 5000,
    local: OWN,
    ...changes,
  });

describe('a session', () => {
  const allowing = (allowed: string) => {
    const isAllowed: Authorizer['isAllowed'] = (_client, operation) => operation === allowed;
    return { isAllowed, reportDenied: jest.fn(), denyingAcl: jest.fn(), isAllowedOnAny: jest.fn() };
  };

  test.each([
    ['console', 'write', true],
    ['client', 'write', false],
    ['client', 'create', false],
    ['node', 'create', true],
    ['node', 'delete', false],
    ['forwarded client', 'create', false],
  ] as const)('of a %s with CLUSTER_ACTION may %s the schemas: %s', (who, operation, expected) => {
    const may = (allowed: string, type: 'topic' | 'group', name: string) => {
      const isForwarded = who === 'forwarded client';
      const listenerType = who === 'node' || isForwarded ? 'controller' : 'broker';
      const session = sessionWith({ authorizer: allowing(allowed), listenerType, isForwarded });
      session.isConsole = who === 'console';
      return session.isAllowed(operation, { type, name });
    };
    expect(may('clusterAction', 'topic', SCHEMAS_TOPIC)).toBe(expected);
    expect(may('clusterAction', 'topic', 'other')).toBe(false);
    expect(may('clusterAction', 'group', SCHEMAS_TOPIC)).toBe(false);
    expect(may('describe', 'topic', SCHEMAS_TOPIC)).toBe(false);
  });

  test('reports only the denial of what the client has requested', () => {
    const authorizer = allowing('read');
    const observer = { onDenied: jest.fn(), onRejected: jest.fn() };
    const session = sessionWith({ authorizer, observer });
    const resource = { type: 'topic', name: 't' } as const;
    session.isAllowed('read', resource);
    session.isAllowedSilently('alter', resource);
    session.authorizedOperations(resource);
    session.isAllowed('write', resource);
    for (const report of [authorizer.reportDenied, observer.onDenied]) {
      expect(report.mock.calls).toEqual([[session, 'write', resource]]);
    }
  });

  test('replaces only the address of its own broker, and only if that has the listener', () => {
    const image = imageOf([registered(1), registered(2)]);
    const ownAddress = { nodeId: 1, ...OWN };
    const portOf = (listener: string, id: number) =>
      sessionWith({ listener, ownAddress }).endpointOf(image.broker(id) as Broker)?.port;
    expect([portOf('PLAINTEXT', 1), portOf('PLAINTEXT', 2)]).toEqual([OWN.port, 9094]);
    expect(portOf('OTHER', 1)).toBeUndefined();
  });
});

function inContainer(properties: Parameters<typeof testSettings>[0] = {}) {
  const timers: (() => void)[] = [];
  const hints: LogFields[] = [];
  const clock = {
    nowMs: 0,
    monotonicMs: () => monotonicMs(clock.nowMs),
    setTimer: (_delayMs: number, callback: () => void) => ({ id: timers.push(callback) }),
  };
  const log = { warnOncePerMinute: (_event: string, fields: LogFields) => hints.push(fields) };
  const platform = { clock, log, variables: {}, files: { readFile: () => Buffer.from(ROUTES) } };
  const addresses = new ClientAddresses(platform as unknown as Platform, testSettings(properties));
  return { clock, timers, hints, addresses };
}

describe('the address of a broker in a container', () => {
  const AUTO = { 'ottla.advertised.listeners.auto': true, 'ottla.published.ports': '19092' };
  const ADVERTISED = { ...AUTO, 'advertised.listeners': 'PLAINTEXT://kafka:9092' };
  const WILDCARD = { host: '0.0.0.0', protocol: 'PLAINTEXT' } as const;
  const NAMED = { ...WILDCARD, host: 'kafka' };

  test.each([
    ['on the host', GATEWAY, WILDCARD, AUTO, { host: 'localhost', port: 19_092 }],
    ['on the host, despite a name', GATEWAY, NAMED, AUTO, { host: 'localhost', port: 19_092 }],
    ['in the same container', '127.0.0.1', WILDCARD, AUTO, { host: 'localhost', port: 9092 }],
    ['in another container', NEIGHBOUR, WILDCARD, AUTO, OWN],
    ['with SASL', NEIGHBOUR, { ...WILDCARD, protocol: 'SASL_PLAINTEXT' }, AUTO, OWN],
    ['with TLS', NEIGHBOUR, { ...WILDCARD, protocol: 'SSL' }, AUTO, undefined],
    ['with SASL and TLS', NEIGHBOUR, { ...WILDCARD, protocol: 'SASL_SSL' }, AUTO, undefined],
    ['of a listener with a name', NEIGHBOUR, NAMED, AUTO, undefined],
    ['without the setting', GATEWAY, WILDCARD, {}, undefined],
    ['with advertised.listeners', GATEWAY, WILDCARD, ADVERTISED, undefined],
  ] as const)('suits a client %s', (_, client, listener, settings, expected) => {
    const address = inContainer(settings).addresses.ownAddress(listener, client, OWN);
    expect(address).toEqual(expected && { nodeId: 1, ...expected });
  });
});

describe('the hint about a wrong address', () => {
  function setUp(clientHost: string, advertised: string, otherBrokers: readonly number[] = []) {
    const container = inContainer();
    const [host = '', port] = advertised.split(':');
    const endPoints = [{ name: 'PLAINTEXT', host, port: Number(port), securityProtocol: 0 }];
    const others = otherBrokers.map((id) => registered(id));
    const image = imageOf([registered(1, { endPoints }), ...others, topic('t', 7)]);
    const services = { nodeId: 1, image: () => image } as Services;
    /** Sends a request on a new connection. */
    const send = (api: AnyApi, body = {}, clientId = 'app') => {
      const session = sessionWith({ clientHost });
      const request = { handler: { api }, body, session, clientId };
      container.addresses.observe(request as unknown as InFlightRequest, services);
      return session;
    };
    const lookUp = (times: number, names: readonly string[] | null = ['t']) => {
      const topics = names?.map((name) => ({ name })) ?? null;
      for (let count = 0; count < times; count++) send(Metadata, { topics });
    };
    return { ...container, send, lookUp };
  }

  test.each([
    [NEIGHBOUR, 'localhost:9092', 1],
    [NEIGHBOUR, 'kafka:9092', 0],
    [GATEWAY, 'localhost:9092', 0],
    [GATEWAY, 'kafka:9092', 1],
    [GATEWAY, 'kafka.example:9092', 0],
    ['127.0.0.1', 'localhost:19092', 0],
  ])('appears after a while if %s gets %s: %i', (clientHost, advertised, count) => {
    const { timers, hints, lookUp } = setUp(clientHost, advertised, [2]);
    lookUp(10);
    expect([hints.length, timers.length]).toEqual([0, count]);
    timers[0]?.();
    expect(hints).toMatchObject(Array(count).fill({ clientHost, advertised }));
  });

  test.each([
    [NEIGHBOUR, 'kafka:9092', ['t'], 1],
    [NEIGHBOUR, `${OWN.host}:9092`, ['t'], 0],
    [NEIGHBOUR, 'kafka:9092', ['missing'], 0],
    [NEIGHBOUR, 'kafka:9092', [], 0],
    [NEIGHBOUR, 'kafka:19092', [], 1],
    [GATEWAY, 'localhost:9092', [], 1],
    [GATEWAY, 'localhost:9092', null, 0],
    ['127.0.0.1', 'localhost:19092', [], 0],
  ])('appears if %s gets %s and keeps asking for %j: %i', (host, advertised, names, count) => {
    const { hints, lookUp } = setUp(host, advertised);
    lookUp(4, names);
    expect(hints).toEqual([]);
    lookUp(6, names);
    expect(hints).toHaveLength(count);
  });

  test('needs five lookups in a row within a minute', () => {
    const { clock, hints, lookUp } = setUp(NEIGHBOUR, 'kafka:9092');
    lookUp(4);
    lookUp(1, null);
    lookUp(4);
    clock.nowMs += 60_001;
    lookUp(4);
    expect(hints).toEqual([]);
    lookUp(1);
    expect(hints).toHaveLength(1);
  });

  test.each([
    [Heartbeat.name, 'app', 0],
    [Heartbeat.name, 'other', 1],
    [FindCoordinator.name, 'app', 1],
  ])('appears after a %s of the client id %s: %i', (name, clientId, count) => {
    const { timers, hints, send, lookUp } = setUp(NEIGHBOUR, 'localhost:9092');
    lookUp(1);
    const api = name === Heartbeat.name ? Heartbeat : FindCoordinator;
    expect(send(api, {}, clientId).isBootstrapping).toBe(api === FindCoordinator);
    timers[0]?.();
    expect(hints).toHaveLength(count);
  });
});
