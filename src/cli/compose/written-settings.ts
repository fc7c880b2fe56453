/**
 * Finds the files with a broker's settings that the scripts of a service write. It does not find
 * out what they write, because only running them would tell. ottla's image does run them.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { INIT_SCRIPTS_DIR } from '../container/scripts';
import type { Service } from './file';
import { findHostPath } from './mounts';
import { type Call, findCalls, findRedirectTargets } from './shell';
import { UNKNOWN } from './shell-words';

/** The advice for a script whose effect ottla cannot reproduce. */
export const IMAGE_ADVICE =
  'To run such a script, use the image for this file: see docs/guides/containers.md.';
/** A `sed` that was written for Kafka's own file would change nothing, and would not fail. */
const SED_ADVICE =
  "The image's server.properties has only comments, so append a setting instead of replacing it.";

/** The images read settings from files with these names, even if no command mentions them. */
const SETTINGS_FILE_NAMES = [
  'server.properties',
  'kafka_jaas.conf',
  'redpanda.yaml',
  '.bootstrap.yaml',
];
/** Matches the files of Confluent's image. Elsewhere, a `kafka.properties` is for clients. */
const CONFLUENT_FILE = /^\/etc\/(kafka\/kafka\.properties|confluent\/docker\/bash-config)$/;
/** Matches the directories in which the images keep their settings. */
const SETTINGS_DIR = /(^|\/)(config|kraft|etc\/kafka|etc\/redpanda)\/?$/;
/** Matches the end of a source of `cp` that stands for the content of a directory. */
const DIR_CONTENT = /\/(\.|\*|\*\.properties)$/;
const JAAS_OPTION = /-Djava\.security\.auth\.login\.config=(\S+)/;

const COPY_PROGRAMS = new Set(['cp', 'mv', 'ln', 'install']);
const EDIT_PROGRAMS = new Set(['sed', 'perl']);
const IN_PLACE_OPTION = /^(-[a-zA-Z]*i|--in-place)/;
/** These programs write to the files in their arguments. */
const OUTPUT_PROGRAMS = new Set(['tee', 'curl', 'wget']);
/** Captures the target of a redirection in a command that is passed on as text. */
const QUOTED_REDIRECT = /(?<![-=])>\s*["']?([^\s"';&|>]+)/g;

/** Returns the paths as the scripts name them, so they can be relative and can contain UNKNOWN. */
export function findWrittenSettings(service: Service): string[] {
  const commands = listCommands(service);
  const calls = commands.flatMap((command) => findCalls(service, command));
  const writtenFiles = [
    ...commands.flatMap((command) => findRedirectTargets(service, command)),
    ...calls.flatMap((call) => listWrittenFiles(call, service)),
  ];

  const namedFiles = listNamedSettingsFiles(service, calls);
  const names = [...SETTINGS_FILE_NAMES, ...namedFiles.map((path) => posix.basename(path))];
  const isSettingsFile = (path: string) =>
    names.includes(posix.basename(path)) || CONFLUENT_FILE.test(path);
  return [...new Set(writtenFiles.filter(isSettingsFile))];
}

/** Says that a script of the service writes the files, and what to do. Undefined without files. */
export function describeWrittenSettings(
  service: Service,
  files = findWrittenSettings(service),
): string | undefined {
  if (files.length === 0) return undefined;

  const paths = files.join(' and ').replaceAll(UNKNOWN, '…');
  const note = `ottla does not see what a script writes into ${paths}. ${IMAGE_ADVICE}`;
  const runsSed = findCalls(service, service.command).some(({ program }) => program === 'sed');
  return runsSed ? `${note} ${SED_ADVICE}` : note;
}

/** Lists the command of the service, and the scripts that the images run before the broker. */
function listCommands(service: Service): (readonly string[])[] {
  const customScript = service.variables.CUSTOM_INIT_SCRIPT;
  return [
    service.command,
    ...(customScript ? [['bash', '-c', customScript]] : []),
    ...listInitScripts(service).map((path) => [path]),
  ];
}

/** The scripts can be mounted one by one, or with their directory. */
function listInitScripts({ mounts }: Service): string[] {
  const hostDir = findHostPath(mounts, INIT_SCRIPTS_DIR);
  const isDir = hostDir !== undefined && existsSync(hostDir) && statSync(hostDir).isDirectory();
  const names = isDir ? readdirSync(hostDir) : [];
  const paths = [
    ...names.map((name) => posix.join(INIT_SCRIPTS_DIR, name)),
    ...mounts.map(({ target }) => target),
  ];
  return paths.filter((path) => posix.dirname(path) === INIT_SCRIPTS_DIR && path.endsWith('.sh'));
}

/** Lists the properties file of `kafka-server-start`, and the JAAS file of `KAFKA_OPTS`. */
function listNamedSettingsFiles({ variables }: Service, calls: readonly Call[]): string[] {
  const propertiesFiles = calls
    .filter(({ program }) => program === 'kafka-server-start')
    .map(({ args }) => args.find((arg) => !arg.startsWith('-')));
  const jaasFiles = [variables, ...calls.map(({ exported }) => exported)].map(
    ({ KAFKA_OPTS = '' }) => JAAS_OPTION.exec(KAFKA_OPTS)?.[1],
  );
  return [...propertiesFiles, ...jaasFiles].filter((path) => path !== undefined);
}

/** The result can also have other arguments of a program that writes, such as a pattern. */
function listWrittenFiles({ program, args }: Call, service: Service): string[] {
  const operands = args.filter((arg) => !arg.startsWith('-'));
  if (COPY_PROGRAMS.has(program)) return listCopyTargets(operands, service);

  const editsInPlace = EDIT_PROGRAMS.has(program) && args.some((arg) => IN_PLACE_OPTION.test(arg));
  if (editsInPlace || OUTPUT_PROGRAMS.has(program)) return operands;
  return args.flatMap((arg) => Array.from(arg.matchAll(QUOTED_REDIRECT), ([, path = '']) => path));
}

function listCopyTargets(operands: readonly string[], { mounts }: Service): string[] {
  const target = operands.at(-1) ?? '';
  if (!SETTINGS_DIR.test(target)) return [target];

  const listCopiedNames = (source: string): string[] => {
    if (!DIR_CONTENT.test(source)) return [posix.basename(source)];
    const hostDir = findHostPath(mounts, posix.dirname(source));
    if (hostDir === undefined) return [];
    return SETTINGS_FILE_NAMES.filter((name) => existsSync(`${hostDir}/${name}`));
  };
  const names = operands.slice(0, -1).flatMap(listCopiedNames);
  return names.map((name) => posix.join(target, name));
}
