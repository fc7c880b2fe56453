/**
 * `ottla cache-code`: saves the compiled code of the library, which never writes files itself.
 * See docs/decisions/startup-time.md.
 */
import { ClusterClient } from '../../admin/cluster-client';
import { Subscriber } from '../../admin/subscriber';
import { networkTransport } from '../../admin/transport';
import type { RunningBroker, startBroker } from '../../embed/start-broker';
import { loadWithCache } from '../../platform/cached-code';
import { nodePlatform } from '../../platform/node';
import { ExitError, FAILED, printError } from '../output';

const TOPIC = 'example';
const TIMEOUT_MS = 60_000;

/** V8 compiles a function when it is first called. So this does what most tests do. */
export async function cacheCodeCommand(): Promise<void> {
  const options = { folder: __dirname, name: 'library', saves: true, require };
  const library = loadWithCache('./library.js', options) as
    | { readonly startBroker: typeof startBroker }
    | undefined;
  if (library === undefined) {
    throw new ExitError(
      FAILED,
      `ottla: cannot save compiled code in ${__dirname}. This needs Node.js and write access to ` +
        'that folder. NODE_DISABLE_COMPILE_CACHE and --enable-source-maps turn it off.',
    );
  }
  const broker = await library.startBroker({ topics: [TOPIC] });
  try {
    await broker.produce(TOPIC, [{ key: 'key', value: 'value' }]);
    await consumeInGroup(broker);
    await broker.messages(TOPIC);
    await broker.reset();
  } finally {
    await broker.stop();
  }
}

async function consumeInGroup({ host, port }: RunningBroker): Promise<void> {
  const platform = nodePlatform();
  const target = { bootstrapServers: [{ host, port }], timeoutMs: TIMEOUT_MS };
  const client = new ClusterClient(platform, networkTransport(platform, target), TIMEOUT_MS);
  const subscriber = new Subscriber(client, {
    topics: TOPIC,
    mayCreate: false,
    source: { group: 'example', sessionTimeoutMs: TIMEOUT_MS, commitIntervalMs: TIMEOUT_MS },
    reset: 'earliest',
    isCommitted: false,
    warn: printError,
  });
  try {
    await subscriber.poll(1);
    await subscriber.close({ commits: true });
  } finally {
    client.close();
  }
}
