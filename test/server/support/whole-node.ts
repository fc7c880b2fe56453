/** A complete node and a client that sends single requests to it. */
import type { KafkaNode } from '../../../src/broker/node';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import type { Disk } from '../../../src/platform/platform';
import type { AnyApi, RequestDraft, ResponseOf } from '../../../src/protocol/api';
import { CreateTopics } from '../../../src/protocol/apis/create-topics';
import { withDefaults } from '../../../src/protocol/codec/codec';
import { startSingleNode } from '../../support/single-node';
import { type TestMachine, TestWorld } from '../../support/world';
import { RawClient } from './raw-client';

/** Long enough for every request that does not have to wait for something. */
const LONG_MS = 2000;

const startsOn = new WeakMap<Disk, number>();

export class WholeNode {
  private constructor(
    readonly world: TestWorld,
    readonly machine: TestMachine,
    readonly node: KafkaNode,
    public client: RawClient,
  ) {}

  /** Starts from the files on `disk`, if there are any. */
  static async start(
    settings: Readonly<Record<string, string>> = {},
    disk: Disk = memoryDisk(),
  ): Promise<WholeNode> {
    // With the seed of an earlier start, a new topic could get the id of an old one.
    const seed = (startsOn.get(disk) ?? 0) + 1;
    startsOn.set(disk, seed);
    const world = new TestWorld(seed);
    const machine = world.machine('one', disk);
    const node = await startSingleNode(world, machine, settings);
    const client = new RawClient(world.machine('client').network, 'one', 9092);
    return new WholeNode(world, machine, node, client);
  }

  /** Sends further requests over a new connection. */
  reconnect(): void {
    this.client = new RawClient(this.world.machine('client').network, 'one', 9092);
  }

  async ask<A extends AnyApi>(
    api: A,
    version: number,
    request: Partial<RequestDraft<A>>,
  ): Promise<ResponseOf<A>> {
    const complete = withDefaults(api.request, request as never) as RequestDraft<A>;
    this.client.send(api, version, complete);
    await this.world.advance(LONG_MS);
    return this.client.response(api, version);
  }

  /** Creates a topic with one partition. Returns the error code. */
  async createTopic(name: string, settings: Readonly<Record<string, string>> = {}) {
    const configs = Object.entries(settings).map(([key, value]) => ({ name: key, value }));
    const { topics } = await this.ask(CreateTopics, 5, {
      topics: [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs }],
      timeoutMs: 1000,
    });
    return topics[0]?.errorCode;
  }
}
