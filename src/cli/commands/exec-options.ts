/** The options that `ottla exec` and `ottla start --test` share. */
import { appendFileSync } from 'node:fs';
import { errorMessage } from '../../base/system-error';
import { ExitError, printError, USAGE } from '../shared/output';
import { START_OPTIONS } from './start-options';

/** Used by `parseArgs`, and by yargs for the help. */
export const EXEC_OPTIONS = {
  file: { type: 'string', describe: 'server.properties or docker-compose.yml' },
  env: START_OPTIONS.env,
  set: START_OPTIONS.set,
  strict: START_OPTIONS.strict,
  topics: START_OPTIONS.topics,
  nodes: { type: 'string', describe: 'number of brokers (1)' },
  port: {
    type: 'string',
    describe: 'port of the first broker, or of each (from the file, or free)',
  },
  host: START_OPTIONS.host,
  'advertised-host': START_OPTIONS['advertised-host'],
  user: START_OPTIONS.user,
  'users-file': START_OPTIONS['users-file'],
  acls: {
    type: 'string',
    multiple: true,
    describe: "allow only this: 'billing read topic orders'; can be repeated",
  },
  tls: START_OPTIONS.tls,
  'client-files': START_OPTIONS['client-files'],
  'http-port': { type: 'string', describe: 'port for the console, metrics and health' },
  console: { type: 'boolean', describe: 'serve the web console, and print its URL' },
  registry: { type: 'boolean', describe: 'also run a schema registry: SCHEMA_REGISTRY_URL' },
  'registry-port': { type: 'string', describe: 'run the schema registry on this port' },
  'registry-url': { type: 'string', describe: 'let the helpers use this schema registry instead' },
  groups: {
    type: 'string',
    multiple: true,
    describe: 'the only groups that the helpers wait for: billing,mailer',
  },
  'ignore-groups': {
    type: 'string',
    multiple: true,
    describe: 'groups that the helpers do not wait for: audit,probe-*',
  },
  'ignore-topics': { type: 'string', multiple: true, describe: 'the same for topics' },
  'reset-quiet-period': {
    type: 'string',
    describe: 'milliseconds without progress after which a reset stops waiting (1000)',
  },
  duplicate: {
    type: 'string',
    multiple: true,
    describe: 'append each record of these topics twice: orders,payments',
  },
  export: {
    type: 'string',
    multiple: true,
    describe:
      'extra environment variable: NAME for the brokers, or NAME={host}:{port}; can be repeated',
  },
  'log-level': {
    type: 'string',
    describe: 'debug, info, warn, error or silent; the first two need --log-file (info)',
  },
  'log-file': { type: 'string', describe: 'also append the whole log to this file' },
} as const;

/** Throws ExitError if the file cannot be written. A later failure does not stop the broker. */
export function logFileWriter(path: string | undefined): ((line: string) => void) | undefined {
  if (path === undefined) return undefined;
  const problem = (error: unknown) => `ottla: cannot use --log-file: ${errorMessage(error)}.`;
  try {
    appendFileSync(path, '');
  } catch (error) {
    throw new ExitError(USAGE, problem(error));
  }
  let hasFailed = false;
  return (line) => {
    try {
      if (!hasFailed) appendFileSync(path, line);
    } catch (error) {
      hasFailed = true;
      printError(problem(error));
    }
  };
}
