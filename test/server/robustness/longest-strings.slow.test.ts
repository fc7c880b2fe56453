/** Sends requests with the longest possible strings to a real node. */
import fc from 'fast-check';
import type { AnyApi, ApiListener } from '../../../src/protocol/api';
import { FindCoordinator } from '../../../src/protocol/apis/find-coordinator';
import { JoinGroup } from '../../../src/protocol/apis/join-group';
import { encodeBytes } from '../../../src/protocol/codec/codec';
import { writeRequestFrame } from '../../../src/protocol/header';
import { handlers } from '../../../src/server/handlers';
import { servedVersions } from '../../../src/server/registry';
import { valuesOf } from '../../support/message-values';
import { startSingleNode } from '../../support/single-node';
import { sampleVariants } from '../../support/variants';
import { TestWorld } from '../../support/world';
import { decodeRawResponse, RawClient } from '../support/raw-client';

const LONGEST = ['x'.repeat(32_767), '\uFFFD'.repeat(10_922)];

async function node() {
  const world = new TestWorld();
  const machine = world.machine('one');
  return { world, machine, broker: await startSingleNode(world, machine) };
}

const PORTS: Readonly<Record<ApiListener, number>> = { broker: 9092, controller: 9093 };

const requestWith = (api: AnyApi, version: number, clientId: string, request: unknown): Buffer =>
  encodeBytes((writer) => writeRequestFrame(writer, api, version, 1, clientId, request as never));

/** Topologies are deeply nested. With longer lists, they would exceed the budget of a request. */
const maxLengthOfLists = ({ name }: AnyApi): number =>
  /^StreamsGroup(Heartbeat|Topology)/.test(name) ? 1 : Infinity;

/** Replaces every string, except empty ones and UUIDs, which have 22 characters. */
function filled(value: unknown, text: string, maxLength: number): unknown {
  if (typeof value === 'string') return value === '' || value.length === 22 ? value : text;
  if (Array.isArray(value))
    return value.slice(0, maxLength).map((each) => filled(each, text, maxLength));
  if (typeof value !== 'object' || value === null || Buffer.isBuffer(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => [name, filled(each, text, maxLength)]),
  );
}

/** Creates the topics of the group and transaction coordinators. */
async function loadCoordinators(world: TestWorld): Promise<void> {
  const client = new RawClient(world.machine('client').network, 'one', PORTS.broker);
  for (const keyType of [0, 1]) {
    const request = { keyType, coordinatorKeys: ['any'] };
    client.link.write(requestWith(FindCoordinator, 4, '', request));
    await world.advance(1000);
  }
  expect(client.responses()).toHaveLength(2);
}

/** Replaces the longest strings of a request by invalid UTF-8. */
function withWrongBytes(request: Buffer): Buffer {
  const bytes = Buffer.from(request);
  const longest = Buffer.alloc(32_767, 'x');
  for (let at = bytes.indexOf(longest); at >= 0; at = bytes.indexOf(longest, at)) {
    bytes.fill(0xff, at, at + longest.length);
  }
  return bytes;
}

test('requests with the longest strings cause no internal error and no closed connection', async () => {
  const { world, machine, broker } = await node();
  await loadCoordinators(world);
  for (const listener of ['broker', 'controller'] as const) {
    for (const handler of handlers) {
      const { api } = handler;
      if (!(handler.listeners ?? api.listeners).includes(listener)) continue;
      for (const version of sampleVariants([...new Set(servedVersions(handler))], 1)) {
        const value = valuesOf(api.request, version, { isFull: true });
        const [some] = fc.sample(value, { numRuns: 1, seed: version });
        const requests = LONGEST.map((text) =>
          requestWith(api, version, text, filled(some, text, maxLengthOfLists(api))),
        );
        for (const request of [...requests, withWrongBytes(requests[0] as Buffer)]) {
          const client = new RawClient(world.machine('client').network, 'one', PORTS[listener]);
          client.link.write(request);
          await world.advance(20);
          const { isClosed } = client;
          client.link.destroy();
          const errors = machine.lines.filter(({ level }) => level === 'error');
          const sent = { api: api.name, version };
          expect({ ...sent, isClosed, errors }).toEqual({
            ...sent,
            isClosed: false,
            errors: [],
          });
        }
      }
    }
  }
  await world.outcome(broker.stop());
});

test('a member whose client id has the maximum length gets a member id', async () => {
  const { world, broker } = await node();
  const client = new RawClient(world.machine('client').network, 'one', 9092);
  await loadCoordinators(world);
  const ids = [];
  for (const text of LONGEST) {
    const request = {
      groupId: 'group',
      sessionTimeoutMs: 10_000,
      rebalanceTimeoutMs: 10_000,
      memberId: '',
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: Buffer.alloc(4) }],
    };
    client.link.write(requestWith(JoinGroup, 7, text, request));
    await world.advance(1000);
    const [response] = client.responses();
    if (response === undefined) throw new Error('no response has come');
    ids.push(decodeRawResponse(JoinGroup, 7, response).memberId);
  }
  expect(new Set(ids).size).toBe(LONGEST.length);
  for (const id of ids) expect(id).toMatch(/.-[^x]+$/);
  await world.outcome(broker.stop());
});
