/** `ottla console`: serves the web console for any Kafka cluster, until a signal stops it. */
import { workerFile } from '../../broker/worker-file';
import { nodePlatform } from '../../platform/node';
import { prepareZstd } from '../../protocol/records/compression/zstd';
import { HTTP_PORT, REGISTRY_URL } from '../../settings/http-port';
import { bootstrapServersOf, type CommonArgs, clientOf, clientProperties } from '../shared/connect';
import { onStop } from '../shared/signals';
import { parseInteger } from '../shared/values';
import { type AdminCommand, flag, string, strings } from './command';

interface Args extends CommonArgs {
  httpPort?: string;
  httpHost?: string;
  allowHost?: string[];
  readOnly?: boolean;
  registryUrl?: string;
}

export const CONSOLE: AdminCommand<Args> = {
  usage: 'console',
  describe: 'open the web console for any Kafka cluster',
  options: {
    'http-port': string('port of the console (a free one)'),
    'http-host': string('address to listen on (127.0.0.1)'),
    'allow-host': strings('a public host name of the console, or the origin of a proxy'),
    'read-only': flag('reject all changes to the cluster'),
    'registry-url': string('schema registry that decodes records (SCHEMA_REGISTRY_URL)'),
  },
  async run(args, { client, print }) {
    const properties = portProperties(args);
    // A wrong address or password is easier to understand here than in the browser.
    await client.metadata([]);
    await prepareZstd();
    const given = clientProperties(args);
    const { openStandaloneConsole }: typeof import('../../tools/endpoints/standalone-console') =
      require('../../tools/endpoints/standalone-console');
    const platform = nodePlatform({ level: 'warn', keepsProcessAlive: false, workerFile });
    const { consoleUrl, close } = await openStandaloneConsole(platform, properties, {
      client,
      newClient: () => clientOf(args, given),
      bootstrapServers: () => bootstrapServersOf(args, given),
    });
    const stopped = new Promise((resolve) => onStop(resolve));
    await print({ consoleUrl }, `Console for ${bootstrapServersOf(args, given)}: ${consoleUrl}`);
    await stopped;
    await close();
  },
};

function portProperties(args: Args) {
  const { httpPort = '0', httpHost, allowHost = [], readOnly, registryUrl = '' } = args;
  const properties = new Map([
    [HTTP_PORT, String(parseInteger('--http-port', httpPort, 65_535))],
    ['ottla.http.allowed.hosts', allowHost.join(',')],
    ['ottla.console.read.only', String(readOnly === true)],
    [REGISTRY_URL, registryUrl],
  ]);
  return httpHost === undefined ? properties : properties.set('ottla.http.host', httpHost);
}
