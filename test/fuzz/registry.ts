/** Attacks the schema registry of a simulated node, and checks that it still works afterwards. */
import { inspect } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Produce } from '../../src/protocol/apis/produce';
import { type ClusterClient, checkResult } from '../../src/tools/admin/cluster-client';
import { HttpError } from '../../src/tools/http/types';
import { Api } from '../../src/tools/registry/api';
import { startSingleNode } from '../support/single-node';
import { type TestMachine, TestWorld } from '../support/world';
import { avro, clientOf } from '../tools/registry/support';

/** What a registry may keep in memory after an attack. */
const MAX_KEPT_BYTES = 64 * 1024 * 1024;

export interface RegistryAttack {
  /** `--only` matches it. */
  readonly name: string;
  /** Throws to fail. The registry has the subject `healthy`, with the id 1. */
  run(target: RegistryTarget): Promise<void>;
}

export class RegistryTarget {
  readonly machine: TestMachine;
  readonly #client: ClusterClient;
  #api: Api;

  constructor(private readonly world: TestWorld) {
    this.machine = world.machine('registry');
    this.#client = clientOf(this.machine, ['one:9092']);
    this.#api = this.#newApi();
  }

  /** `request` is like `GET /subjects`. Rejects only if the registry has a bug. */
  ask(request: string, body?: object): Promise<{ status: number; body: string }> {
    return this.world.outcome(this.#ask(request, JSON.stringify(body) ?? ''));
  }

  /** Writes a record batch to `_schemas`, as any producer could. */
  async append(records: Buffer): Promise<void> {
    const topicData = [{ name: '_schemas', partitionData: [{ index: 0, records }] }];
    const sent = this.#client.sendToAny(Produce, { acks: -1, timeoutMs: 10_000, topicData });
    checkResult((await this.world.outcome(sent)).responses[0]?.partitionResponses[0], '_schemas');
  }

  /** The next request reads `_schemas` from its start. */
  restart(): void {
    this.#api.close();
    this.#api = this.#newApi();
  }

  #newApi(): Api {
    return new Api({ platform: this.machine, client: () => this.#client });
  }

  async #ask(request: string, text: string) {
    const [method = '', path = '', query] = request.split(/[ ?]/);
    try {
      const pieces = await this.#api.handle({
        method,
        path,
        query: new URLSearchParams(query),
        body: text,
      });
      let body = '';
      for await (const piece of typeof pieces === 'string' ? [pieces] : pieces) body += piece;
      return { status: 200, body };
    } catch (error) {
      if (error instanceof HttpError) return { status: error.status, body: error.message };
      throw error;
    }
  }
}

function liveHeapBytes(): number {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  return process.memoryUsage().heapUsed;
}

/** Runs the attack on a new node. Returns what went wrong. */
export async function problemsOfAttack(attack: RegistryAttack): Promise<string[]> {
  const world = new TestWorld();
  const broker = world.machine('one');
  await startSingleNode(world, broker);
  const target = new RegistryTarget(world);
  const problems: string[] = [];
  const expectSuccess = async (request: string, body?: object) => {
    const response = await target.ask(request, body);
    if (response.status !== 200) problems.push(`${request} got ${inspect(response)}`);
  };
  await expectSuccess('POST /subjects/healthy/versions', avro('Healthy'));
  const heapBytes = liveHeapBytes();
  try {
    await attack.run(target);
    await expectSuccess('POST /subjects/healthy/versions', avro('Healthy', 'a=0'));
    const before = await target.ask('GET /subjects?deleted=true');
    const keptBytes = liveHeapBytes() - heapBytes;
    if (keptBytes > MAX_KEPT_BYTES) problems.push(`the registry keeps ${keptBytes} bytes`);
    target.restart();
    const after = await target.ask('GET /subjects?deleted=true');
    if (before.body !== after.body) problems.push('a restart changed the subjects');
    await expectSuccess('GET /schemas/ids/1');
    await expectSuccess('GET /subjects/healthy/versions/2');
  } catch (error) {
    problems.push(inspect(error).slice(0, 1000));
  }
  const { lines } = target.machine;
  const errors = [...broker.lines, ...lines].filter(({ level }) => level === 'error');
  return [...problems, ...errors.map((line) => inspect(line).slice(0, 1000))];
}
