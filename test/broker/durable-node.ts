/** A single node that flushes every record, on a simulated disk that can fail or lose power. */

import type { KafkaNode } from '../../src/broker/node';
import { createLogger } from '../../src/platform/logging/logger';
import type { Clock } from '../../src/platform/platform';
import { Produce } from '../../src/protocol/apis/produce';
import { Errors } from '../../src/protocol/errors';
import { buildBatch } from '../../src/protocol/records/builder';
import { createTopics } from '../../src/testing/embed/topics';
import { decodeRawResponse, RawClient } from '../server/support/raw-client';
import { Machine } from '../simulation/engine/machine';
import type { SimulatedDisk } from '../simulation/engine/simulated-disk';
import { startSingleNode } from '../support/single-node';
import { TestWorld } from '../support/world';

export class DurableNode {
  readonly world: TestWorld;
  readonly machine: Machine;
  /** The events that all processes have logged. */
  readonly events: string[] = [];
  /** How many records of `write` the node has acknowledged. */
  acknowledged = 0;
  /** Why the current process has stopped itself. */
  failure: unknown;
  #node!: KafkaNode;
  #client!: RawClient;
  #clock!: Clock;

  constructor(seed: number) {
    this.world = new TestWorld(seed);
    this.machine = new Machine(this.world.simulation, this.world.networks, 'one', 50);
    this.machine.limitSyncTime();
  }

  get disk(): SimulatedDisk {
    return this.machine.disk as SimulatedDisk;
  }

  get isRunning(): boolean {
    return this.machine.proc !== undefined && this.failure === undefined;
  }

  async start(settings: Readonly<Record<string, string>>): Promise<KafkaNode> {
    const { platform } = this.machine.boot(createLogger((_, event) => this.events.push(event)));
    const durable = { 'log.flush.interval.messages': '1', ...settings };
    this.failure = undefined;
    this.#clock = platform.clock;
    this.#node = await startSingleNode(this.world, { ...platform, lines: [] }, durable);
    this.#node.failed.catch((error: unknown) => {
      this.failure = error;
    });
    this.#client = new RawClient(this.world.machine('client').network, 'one', 9092);
    await this.advance(100);
    return this.#node;
  }

  advance(ms: number): Promise<void> {
    return this.world.advance(ms);
  }

  async createTopic(name = 't', settings: Readonly<Record<string, string>> = {}): Promise<void> {
    const created = createTopics(this.#node, [{ topic: name, settings }]);
    // A node that stops does not respond. The tests look at `failure`.
    await this.world.outcome(Promise.allSettled([Promise.race([created, this.#node.failed])]));
  }

  /** Writes a record to the topic `t`. Resolves with whether the node has acknowledged it. */
  async write(key = `key ${this.acknowledged}`): Promise<boolean> {
    if (!this.isRunning) return false;
    const client = this.#client;
    const records = buildBatch([{ timestamp: this.#clock.wallMs(), key, value: 'value' }]);
    const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
    client.send(Produce, 11, { transactionalId: null, acks: -1, timeoutMs: 1000, topicData });
    await this.advance(100);
    const [response] = client.responses();
    if (response === undefined) return false;
    const { responses } = decodeRawResponse(Produce, 11, response);
    const isAcknowledged = responses[0]?.partitionResponses[0]?.errorCode === Errors.NONE;
    if (isAcknowledged) this.acknowledged++;
    return isAcknowledged;
  }
}
