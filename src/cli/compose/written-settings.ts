/**
 * Finds the files with a broker's settings that the scripts of a service write. It does not find
 * out what they write, because only running them would tell. ottla's image does run them.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { INIT_SCRIPTS_DIR } from '../container/scripts';
import { findJaasPath } from '../shared/jaas-file';
import type { Service } from './file';
import { findHostPath, isBelowMount } from './mounts';
import { type Call, evaluate, findCalls } from './shell';
import { UNKNOWN } from './shell-words';

/** The advice for a script whose effect ottla cannot reproduce. */
export const IMAGE_ADVICE =
  'To run such a script, use the image for this file: see docs/guides/containers.md.';

/** The images read settings from files with these names, even if no command mentions them. */
const SETTINGS_NAMES = `server.properties kafka.properties broker.properties controller.properties
  kafka_jaas.conf bash-config redpanda.yaml .bootstrap.yaml`.split(/\s+/);
/** Matches the directories in which the images keep those files. */
const SETTINGS_DIR = /(^|\/)(config|kraft|etc\/(kafka|redpanda|confluent\/docker))$/;

const COPY_PROGRAMS = new Set(['cp', 'mv', 'ln', 'install']);
const EDIT_PROGRAMS = new Set(['sed', 'perl']);
const IN_PLACE_OPTION = /^(-[a-zA-Z]*i|--in-place)/;

/** Returns the paths as the scripts name them, so they can be relative and can contain UNKNOWN. */
export function findWrittenSettings(service: Service): string[] {
  const namedFiles = listNamedSettingsFiles(service);
  return findWrittenFiles(service).filter((path) => {
    if (namedFiles.includes(path)) return true;
    const isDirUnknown = !path.includes('/') || path.includes(UNKNOWN);
    return isDirUnknown ? SETTINGS_NAMES.includes(posix.basename(path)) : isImageFile(path);
  });
}

/** Returns the settings files that the service writes into a volume, which a broker may share. */
export function findSharedSettings(service: Service): string[] {
  return findWrittenFiles(service)
    .map((path) => posix.resolve(service.workingDir, path))
    .filter((path) => SETTINGS_NAMES.includes(posix.basename(path)))
    .filter((path) => isBelowMount(service.mounts, path));
}

/** Whether the path looks like that of a settings file that comes with one of the images. */
export function isImageFile(path: string): boolean {
  return SETTINGS_DIR.test(posix.dirname(path)) && SETTINGS_NAMES.includes(posix.basename(path));
}

/** Returns the properties file and the flags, if the call is one of `kafka-server-start`. */
export function listServerArgs(call: Call | undefined): string[] {
  return call?.program === 'kafka-server-start' ? call.args.filter((arg) => arg !== '-daemon') : [];
}

/** Says that a script writes the files, and what to do. Undefined without files. */
export function describeWrittenSettings(files: readonly string[]): string | undefined {
  if (files.length === 0) return undefined;

  const paths = files.join(' and ').replaceAll(UNKNOWN, '…');
  return `ottla does not see what a script writes into ${paths}. ${IMAGE_ADVICE}`;
}

/** Lists the command of the service, and the scripts that the images run before the broker. */
export function listCommands(service: Service): (readonly string[])[] {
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

/** Lists the properties file of `kafka-server-start`, and the JAAS file in Java's options. */
function listNamedSettingsFiles(service: Service): string[] {
  const calls = findCalls(service, service.command);
  const propertiesFiles = calls.map((call) => listServerArgs(call)[0]);
  const jaasFiles = [service.variables, ...calls.map(({ exported }) => exported)].map(findJaasPath);
  return [...propertiesFiles, ...jaasFiles].filter((path) => path !== undefined);
}

function findWrittenFiles(service: Service): string[] {
  const paths = listCommands(service)
    .map((command) => evaluate(service, command))
    .flatMap(({ redirectTargets, calls }) => [...redirectTargets, ...calls.flatMap(listTargets)]);
  return [...new Set(paths)];
}

/** The result can also have other arguments of a program that writes, such as a pattern. */
function listTargets({ program, args }: Call): string[] {
  const operands = args.filter((arg) => !arg.startsWith('-'));
  if (COPY_PROGRAMS.has(program)) {
    // The target is either the new file or its directory.
    const target = operands.pop() ?? '';
    return [target, ...operands.map((source) => posix.join(target, posix.basename(source)))];
  }
  if (program === 'rpk' && operands.join(' ').startsWith('redpanda config set')) {
    return ['/etc/redpanda/redpanda.yaml'];
  }

  const editsInPlace = EDIT_PROGRAMS.has(program) && args.some((arg) => IN_PLACE_OPTION.test(arg));
  return editsInPlace || program === 'tee' ? operands : [];
}
