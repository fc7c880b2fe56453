/** Imitates the responses that the health checks of ZooKeeper's containers look for. */

import type { ZooKeeperConfig } from './config';
import { VERSION_LINE } from './messages';

/** A server's role in ZooKeeper's terms, or `no-majority` while its ensemble cannot serve. */
export type Mode = 'standalone' | 'leader' | 'follower' | 'no-majority';

const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';
const FOUR_LETTER_WORD = /^[a-z]{4}$/;
/** Captures a supported command from the first line of a request to the AdminServer. */
const ADMIN_COMMAND = /^\w+ \/commands\/(ruok|srvr|stats?|mntr|monitor|server_stats)\b/;

/**
 * Responds to a command such as `ruok`, with only the fields that exist in ottla. Returns undefined
 * if `word` does not look like a command.
 */
export function respondToFourLetterWord(
  word: string,
  mode: Mode,
  config: ZooKeeperConfig,
): string | undefined {
  const isServing = mode !== 'no-majority';
  switch (word) {
    case 'ruok':
      return 'imok';
    case 'isro':
      return isServing ? 'rw' : 'null';
    case 'srvr':
    case 'stat':
      return isServing ? `${VERSION_LINE}\nMode: ${mode}\n` : `${VERSION_LINE}\n${NOT_SERVING}`;
    case 'mntr':
      return isServing ? `zk_version\tottla\nzk_server_state\t${mode}\n` : NOT_SERVING;
    case 'conf':
      return `clientPort=${config.clientPort}\nserverId=${config.self.id}\n`;
  }
  if (FOUR_LETTER_WORD.test(word)) {
    return `${word} is not executed because ottla does not support it.\n`;
  }
  return undefined;
}

/** Responds as ZooKeeper's AdminServer. Only the first line of the request counts. */
export function respondToHttp(request: string, mode: Mode): string {
  const command = ADMIN_COMMAND.exec(request)?.[1];
  const state = mode === 'no-majority' ? undefined : mode;
  // ZooKeeper reports success as `"error" : null`.
  let error: string | null = null;
  if (command === undefined) error = 'ottla does not support this command';
  else if (mode === 'no-majority' && command !== 'ruok') error = NOT_SERVING.trim();

  // Health checks search the text, so it has the spaces of ZooKeeper's JSON.
  const json = JSON.stringify({ server_state: state, command, error }, null, 2);
  const body = json.replaceAll('": ', '" : ');
  const status = command === undefined ? '404 Not Found' : '200 OK';
  return [
    `HTTP/1.1 ${status}`,
    'Content-Type: application/json',
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
    '',
    request.startsWith('HEAD') ? '' : body,
  ].join('\r\n');
}
