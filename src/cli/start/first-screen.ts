/** What `ottla start` shows below the ready line if standard output is a terminal. */

import { isLoopback } from '../../base/addresses';
import { hostAndPort, type ListenerConfig } from '../../settings/listeners';
import { type ClientFiles, shortPath } from '../client-files';

export interface FirstScreen {
  /** The listeners for clients. */
  readonly listeners: readonly ListenerConfig[];
  /** Empty if the data is in memory. */
  readonly folders: readonly string[];
  readonly files: ClientFiles | undefined;
  /** How the user runs ottla, for example `npx ottla`. */
  readonly command: string;
  /** The lines about the HTTP port. */
  readonly http?: readonly string[];
}

export function firstScreen(screen: FirstScreen): string {
  const { listeners, folders, files, command, http = [] } = screen;
  const data = folders.join(', ') || 'in memory, lost when the broker stops';
  const lines = ['', ...http, `  Data     ${data}`, '  Stop     Ctrl-C', ''];
  const listener = listeners.find(({ advertised }) => isLoopback(advertised.host)) ?? listeners[0];
  if (listener === undefined) return lines.join('\n');
  const address = hostAndPort(listener);
  const [file] = Object.values(files?.clientProperties ?? {});
  const isOpen = listener.protocol === 'PLAINTEXT';
  const options =
    (address === 'localhost:9092' ? '' : ` -b ${address}`) +
    (isOpen ? '' : ` --command-config ${file === undefined ? 'FILE' : shortPath(file)}`);
  return [
    ...lines,
    '  Send and read a first message in another terminal:',
    `    echo hello | ${command} produce greetings${options}`,
    `    ${command} consume greetings${options}`,
    ...(isOpen || file !== undefined ? [] : [`  FILE contains ${needs(listener, files)}`]),
    '',
  ].join('\n');
}

const needs = ({ protocol }: ListenerConfig, files: ClientFiles | undefined): string =>
  protocol === 'SSL' && files?.caCertificate !== undefined
    ? `the lines security.protocol=SSL and ssl.ca.location=${files.caCertificate}`
    : `the settings of a client for ${protocol}: see docs/commands.md`;
