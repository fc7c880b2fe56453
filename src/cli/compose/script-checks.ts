/**
 * Decides what happens if scripts may give a broker settings that ottla cannot read. Without
 * listeners, the broker gets one without authentication on the default port. So ottla then stops if
 * it knows of such settings, and warns of any other script. With listeners, it only ever warns.
 */
import { posix } from 'node:path';
import { OperatorError } from '../../base/operator-error';
import { type ComposeNode, namesListeners } from './brokers';
import type { Service } from './file';
import { isBelowMount } from './mounts';
import { type Call, findCalls } from './shell';
import { UNKNOWN } from './shell-words';
import {
  describeWrittenSettings,
  findSharedSettings,
  findWrittenSettings,
  IMAGE_ADVICE,
  isImageFile,
  listCommands,
  listServerArgs,
} from './written-settings';

/** Matches the options of `set` that export all later assignments. */
const EXPORT_ALL_OPTION = /^(-[a-z]*a[a-z]*|allexport)$/;
/** Matches an assignment of listeners to a variable, or in an `--override`. */
const LISTENERS_ASSIGNMENT = /^(KAFKA_(CFG_)?|--override=)?(advertised[._])?listeners=/i;

/**
 * Returns notes about the settings that ottla may have missed. Throws an OperatorError that names
 * the service if the listeners may be among them. `otherServices` are those that run no broker.
 * `hasListenersFlag` says whether the user replaces the listeners with `--set`.
 */
export function checkScripts(
  node: ComposeNode,
  otherServices: readonly Service[],
  hasListenersFlag: boolean,
): string[] {
  const { service } = node;
  // Another service can pass settings to the broker only in a volume.
  const initServices = otherServices.filter(
    ({ name, mounts }) => service.dependsOn.includes(name) && mounts.length > 0,
  );
  const sharedFiles = initServices.flatMap(findSharedSettings);
  const writtenFiles = [...findWrittenSettings(service), ...sharedFiles];
  const calls = findCalls(service, service.command);
  const problem =
    describeMissingFile(node) ??
    describeWrittenSettings(writtenFiles) ??
    describeComputedListeners(calls);

  if (hasListenersFlag || namesListeners(withoutFiles(service, writtenFiles), node.variables)) {
    if (problem !== undefined) return [problem];
    if (!calls.some(hasComputedSettings)) return [];
    return [`ottla does not see all settings that its command passes on. ${IMAGE_ADVICE}`];
  }

  const reason = 'its environment names no listeners, and';
  if (problem !== undefined) {
    const alternative = "Without Docker, put the settings into the service's environment.";
    throw new OperatorError(`service ${service.name}: ${reason} ${problem} ${alternative}`);
  }
  if (![service, ...initServices].some(runsScript)) return [];
  return [`${reason} ottla cannot tell whether a script sets them. ${IMAGE_ADVICE}`];
}

/** ottla's defaults take the place of an image's own file, but of no other. */
function describeMissingFile({ missingFile, service }: ComposeNode): string | undefined {
  if (missingFile === undefined) return undefined;
  if (isImageFile(missingFile) && !isBelowMount(service.mounts, missingFile)) return undefined;

  const path = missingFile.replaceAll(UNKNOWN, '…');
  return `ottla cannot find its settings file ${path} in a mount. ${IMAGE_ADVICE}`;
}

function describeComputedListeners(calls: readonly Call[]): string | undefined {
  const assignments = calls.flatMap((call) => [
    ...Object.entries(call.exported).map(([name, value]) => `${name}=${value}`),
    ...listServerArgs(call),
  ]);
  const isComputed = (text: string) => LISTENERS_ASSIGNMENT.test(text) && text.includes(UNKNOWN);
  if (!assignments.some(isComputed)) return undefined;
  return `ottla does not see the listeners that its command computes. ${IMAGE_ADVICE}`;
}

/** Hides the files, because their listeners may no longer hold once a script has written them. */
function withoutFiles(service: Service, paths: readonly string[]): Service {
  const emptyMounts = paths.map((path) => ({
    target: posix.resolve(service.workingDir, path),
    resolveSource: () => undefined,
  }));
  return { ...service, mounts: [...service.mounts, ...emptyMounts] };
}

/** A command that is not a script is its own first call. */
function runsScript(service: Service): boolean {
  return listCommands(service).some(
    (command) => findCalls(service, command)[0]?.path !== command[0],
  );
}

/** Whether the call passes on settings of which ottla does not even know the names. */
function hasComputedSettings(call: Call): boolean {
  // For `export $(cat .env)`, the source text takes the place of the name.
  if (Object.keys(call.exported).some((name) => /\W/.test(name))) return true;
  if (call.program === 'set') return call.args.some((arg) => EXPORT_ALL_OPTION.test(arg));
  return listServerArgs(call).includes(UNKNOWN);
}
