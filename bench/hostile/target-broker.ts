/** The broker that gets the hostile requests, and the healthy client next to them. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { kafkaProperties } from '../../compat-tests/support/apache-kafka';
import { freePort } from '../../compat-tests/support/free-port';
import { startOttlaNode, temporaryDir } from '../../compat-tests/support/ottla';
import type { Server } from '../../compat-tests/support/process';
import { CreateTopics } from '../../src/protocol/apis';
import { Errors, errorName } from '../../src/protocol/errors';
import { WireClient } from '../wire-client';
import type { ClientCommand, Waits } from './healthy-client';

export const USER = { name: 'mallory', password: 'benchmark' };
const HEALTHY_TOPIC = 'healthy';
const PREPARE_TIMEOUT_MS = 300_000;

export interface TargetBroker {
  readonly server: Server;
  /** The listener without a login. */
  readonly port: number;
  /** The listener on which `USER` can log in with PLAIN. */
  readonly saslPort: number;
  readonly controllerPort: number;
  readonly httpPort: number;
  /** For preparations. */
  readonly client: WireClient;
  end(): Promise<void>;
}

/** Starts a node with the default limits, in a process of its own. */
export async function startTargetBroker(): Promise<TargetBroker> {
  const dir = temporaryDir();
  const [port, saslPort, controllerPort] = [await freePort(), await freePort(), await freePort()];
  const httpPort = await freePort();
  const file = join(dir.path, 'server.properties');
  const node = { dir: join(dir.path, 'logs'), port, controllerPort, hasStaticVoters: true };
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule';
  const properties = [
    kafkaProperties(node)
      .replace(/listeners=/g, `$&SASL://localhost:${saslPort},`)
      .replace('protocol.map=', '$&SASL:SASL_PLAINTEXT,'),
    'sasl.enabled.mechanisms=PLAIN',
    `listener.name.sasl.plain.sasl.jaas.config=${module} required user_${USER.name}="${USER.password}";`,
    `ottla.http.port=${httpPort}`,
    'delegation.token.secret.key=benchmark',
    'ottla.format.cluster.id=benchmark-of-attacks0A',
  ];
  writeFileSync(file, properties.join('\n'));
  const server = await startOttlaNode(file);
  const client = new WireClient([port], PREPARE_TIMEOUT_MS);
  await createTopics(client, [HEALTHY_TOPIC], 1);
  const end = async (): Promise<void> => {
    client.close();
    await server.stop('SIGKILL');
    dir.end();
  };
  return { server, port, saslPort, controllerPort, httpPort, client, end };
}

export const topicSpec = (names: readonly string[], numPartitions: number) => ({
  topics: names.map((name) => ({
    ...{ name, numPartitions, replicationFactor: 1 },
    ...{ assignments: [], configs: [] },
  })),
  timeoutMs: PREPARE_TIMEOUT_MS,
});

export async function createTopics(
  client: WireClient,
  names: readonly string[],
  partitions: number,
): Promise<void> {
  const { topics } = await client.requestAny(CreateTopics, topicSpec(names, partitions));
  const failed = topics.find(({ errorCode }) => errorCode !== Errors.NONE);
  if (failed !== undefined) throw new Error(`CreateTopics got ${errorName(failed.errorCode)}`);
}

export class HealthyClient {
  readonly #child: ChildProcess = fork(join(__dirname, 'healthy-client.ts'), {
    execArgv: ['-r', 'ts-node/register'],
  });

  /** Writes to the broker from before `work` begins until it has ended. */
  async during<T>({ port, server }: TargetBroker, work: () => Promise<T>): Promise<[Waits, T]> {
    await this.#sendCommand({ port, pid: server.pid, topic: HEALTHY_TOPIC });
    const result = await work();
    return [(await this.#sendCommand('stop')) as Waits, result];
  }

  end(): void {
    this.#child.disconnect();
  }

  async #sendCommand(order: ClientCommand): Promise<unknown> {
    this.#child.send(order);
    const [response] = await once(this.#child, 'message');
    return response;
  }
}
