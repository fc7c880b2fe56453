/** `ottla console`: serves the web console for any Kafka cluster, until a signal stops it. */
import { workerFile } from '../../broker/worker-file';
import { nodePlatform } from '../../platform/node';
import { HTTP_PORT, REGISTRY_URL } from '../../settings/http-port';
import type { Properties } from '../../settings/settings';
import type * as StandaloneConsole from '../../tools/endpoints/standalone-console';
import {
  type CommonArgs,
  chooseBootstrapServers,
  createClusterClient,
  readCommandConfig,
} from '../shared/connect';
import { onStop } from '../shared/signals';
import { parsePort } from '../shared/values';
import { type AdminCommand, defineFlag, defineList, defineOption } from './command';

interface ConsoleArgs extends CommonArgs {
  httpPort?: string;
  httpHost?: string;
  allowHost?: string[];
  readOnly?: boolean;
  registryUrl?: string;
}

/** With this port, the operating system picks a free one. */
const ANY_PORT = '0';

export const CONSOLE: AdminCommand<ConsoleArgs> = {
  usage: 'console',
  describe: 'open the web console for any Kafka cluster',
  options: {
    'http-port': defineOption('port of the console (a free one)'),
    'http-host': defineOption('address to listen on (127.0.0.1)'),
    'allow-host': defineList('a public host name of the console, or the origin of a proxy'),
    'read-only': defineFlag('reject all changes to the cluster'),
    'registry-url': defineOption('schema registry that decodes records (SCHEMA_REGISTRY_URL)'),
  },
  async run(args, { client, print }) {
    const properties = toConsoleProperties(args);
    // This request only tests the connection, because a wrong address or password is easier to
    // understand here than in the browser.
    await client.fetchMetadata([]);

    const clientSettings = readCommandConfig(args);
    const bootstrapServers = chooseBootstrapServers(args, clientSettings);
    // The other admin commands load this file too, and do not need the console's code.
    const { openStandaloneConsole }: typeof StandaloneConsole =
      require('../../tools/endpoints/standalone-console');
    const platform = nodePlatform({ level: 'warn', keepsProcessAlive: false, workerFile });
    const { consoleUrl, close } = await openStandaloneConsole(platform, properties, {
      client,
      createClient: () => createClusterClient(args, clientSettings),
      getBootstrapServers: () => bootstrapServers,
    });

    // The handler comes first, because a script may send its signal as soon as it sees the URL.
    const stopSignal = new Promise((resolve) => onStop(resolve));
    try {
      await print({ consoleUrl }, `Console for ${bootstrapServers}: ${consoleUrl}`);
      await stopSignal;
    } finally {
      await close();
    }
  },
};

/** Translates the options into the settings that configure the console in a broker. */
function toConsoleProperties(args: ConsoleArgs): Properties {
  const { httpPort = ANY_PORT, httpHost, allowHost = [], readOnly, registryUrl = '' } = args;
  const properties = new Map([
    [HTTP_PORT, String(parsePort('--http-port', httpPort))],
    ['ottla.http.allowed.hosts', allowHost.join(',')],
    ['ottla.console.read.only', String(readOnly === true)],
    [REGISTRY_URL, registryUrl],
  ]);
  if (httpHost !== undefined) properties.set('ottla.http.host', httpHost);
  return properties;
}
