/** Runs kafkajs on the host or in a container. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { KafkaConfig } from 'kafkajs';
import { requireSuccess } from '../../../support/process';
import { ROOT } from '../../../testing/embed/project';
import type { Docker } from './docker';

export interface Exchange {
  /** The options of `new Kafka()`, as far as JSON can express them. */
  readonly client: KafkaConfig;
  /** It must exist, unless the broker creates topics automatically. */
  readonly topic: string;
  /** The values to produce, with acks=all. */
  readonly send?: readonly string[];
  /** How many records a new group reads from the start. By default, as many as were sent. */
  readonly count?: number;
  /** The client runs in a container of this network. By default, it runs on the host. */
  readonly network?: string;
}

const PROGRAM = readFileSync(join(__dirname, 'kafkajs-client.js'), 'utf8');
const KAFKAJS = join(ROOT, 'node_modules/kafkajs');
/** With this option of `docker run`, a program in the container can load kafkajs. */
export const KAFKAJS_VOLUME = `--volume=${KAFKAJS}:/node_modules/kafkajs:ro`;

/** Produces, then consumes. Returns the values that it has read, sorted. */
export async function exchange(docker: Docker, what: Exchange): Promise<string[]> {
  const args = ['-e', PROGRAM, JSON.stringify(what)];
  const options = [`--network=${what.network}`, KAFKAJS_VOLUME];
  const finished = await (what.network === undefined
    ? docker.onHost(process.execPath, args, { cwd: ROOT })
    : docker.complete([...options, '--no-healthcheck'], ['node', ...args]));
  return JSON.parse(requireSuccess(finished, 'kafkajs', [JSON.stringify(what)]).stdout);
}
