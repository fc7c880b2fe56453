import { LogLevels } from '../../src/platform/logging/log-levels';
import { createLogger, type LogFields } from '../../src/platform/logging/logger';
import type { AnyApi, RequestDraft } from '../../src/protocol/api';
import {
  ConsumerGroupHeartbeat,
  JoinGroup,
  Metadata,
  Produce,
  SaslHandshake,
  StreamsGroupHeartbeat,
} from '../../src/protocol/apis';
import { FindCoordinator } from '../../src/protocol/apis/find-coordinator';
import { withDefaults } from '../../src/protocol/codec/codec';
import { startSingleNode } from '../support/single-node';
import { TestWorld } from '../support/world';
import { RawClient, requestBytes } from './support/raw-client';

const request = <A extends AnyApi>(api: A, version: number, body: Partial<RequestDraft<A>> = {}) =>
  requestBytes(api, version, withDefaults(api.request, body as never) as RequestDraft<A>);

function withVersion(bytes: Buffer, version: number): Buffer {
  bytes.writeInt16BE(version, 6);
  return bytes;
}

const JOIN = { groupId: 'g', sessionTimeoutMs: 10_000, protocolType: 'consumer', protocols: [] };

test.each([
  ['TLS', 9092, Buffer.from('1603010200', 'hex'), /security\.protocol=PLAINTEXT/],
  ['HTTP', 9092, Buffer.from('GET / HTTP/1.1\r\n'), /use a Kafka client/],
  ['SASL', 9092, request(SaslHandshake, 1, { mechanism: 'PLAIN' }), /remove its SASL settings/],
  ['an unknown version', 9092, withVersion(request(Produce, 9), 99), /sends version 0 to/],
  ['the port for controllers', 9093, request(Metadata, 9), /the port for clients/],
  ['disabled streams groups', 9092, request(StreamsGroupHeartbeat, 0), /add streams to/],
  ['a disabled protocol', 9092, request(ConsumerGroupHeartbeat, 1), /group\.protocol=classic/],
  ['no assignor of its group', 9092, request(JoinGroup, 5, JOIN), /assignment\.strategy/],
])(
  'a client that uses %s gets one warning per minute, with a fix',
  async (_what, port, bytes, fix) => {
    const world = new TestWorld();
    const machine = world.machine('one');
    const warnings: LogFields[] = [];
    const log = createLogger(
      (_level, _event, fields) => warnings.push(fields),
      machine.clock,
      new LogLevels('warn'),
    );
    await startSingleNode(
      world,
      { ...machine, log },
      {
        'group.coordinator.rebalance.protocols': 'classic',
        'offsets.topic.num.partitions': '1',
      },
    );
    const { network } = world.machine('client');
    new RawClient(network, 'one', 9092).send(FindCoordinator, 3, { key: 'g' });
    await world.advance(1000);
    for (const [pauseMs, count] of [
      [59_000, 1],
      [2_000, 1],
      [100, 2],
    ] as const) {
      new RawClient(network, 'one', port).link.write(bytes);
      await world.advance(pauseMs);
      expect(warnings).toHaveLength(count);
    }
    expect(warnings[0]).toMatchObject({
      clientHost: expect.any(String),
      fix: expect.stringMatching(fix),
    });
  },
);
