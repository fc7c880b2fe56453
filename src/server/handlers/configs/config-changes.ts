/**
 * Changes settings, in the same way on the listeners of brokers and controllers: the node checks
 * the request and the settings of brokers, and changes its own log levels. The rest goes to the
 * active controller.
 */
import { nextTurn } from '../../../base/next-turn';
import { resourceTypeOf } from '../../../metadata/image/config-resources';
import { Errors } from '../../../protocol/errors';
import type { Services } from '../../services';
import type { Session } from '../../session';
import { brokerConfigError } from './broker-config-changes';
import { configAclError } from './config-acls';
import {
  type ConfigResourceChange,
  DELETE,
  invalidRequest,
  type Outcome,
} from './requested-change';

export interface ConfigResourceResult extends Outcome {
  readonly resourceType: number;
  readonly resourceName: string;
}

/**
 * Calls `sendToController` with the valid changes. Returns the results of all, in order. Without
 * `changeLoggers`, log levels cannot be changed.
 */
export async function changeConfigs<R extends ConfigResourceChange>(
  resources: readonly R[],
  session: Session,
  services: Services,
  sendToController: (valid: readonly R[]) => Promise<readonly ConfigResourceResult[]>,
  changeLoggers?: (resource: R) => Outcome,
): Promise<readonly ConfigResourceResult[]> {
  const counts = new Map<string, number>();
  for (const each of resources) counts.set(keyOf(each), (counts.get(keyOf(each)) ?? 0) + 1);
  const outcomes = new Map(
    resources.map((resource) => {
      const isRepeated = (counts.get(keyOf(resource)) ?? 0) > 1;
      return [
        resource,
        isRepeated ? REPEATED : localOutcome(resource, session, services, changeLoggers),
      ];
    }),
  );
  const valid = resources.filter((resource) => outcomes.get(resource) === undefined);
  const resultsByKey = new Map<string, ConfigResourceResult>();
  for (const part of resourcesInParts(valid)) {
    if (part.length < valid.length) await nextTurn(services.clock);
    for (const result of await sendToController(part)) resultsByKey.set(keyOf(result), result);
  }
  return resources.map((resource) => {
    const { resourceType, resourceName } = resource;
    const result = outcomes.get(resource) ?? resultsByKey.get(keyOf(resource)) ?? NO_RESULT;
    const { errorCode, errorMessage } = result;
    return { errorCode, errorMessage, resourceType, resourceName };
  });
}

/** Counts resources and their settings. */
const ITEMS_PER_PART = 1000;

/** The controller handles a request in one turn, so it gets many resources in parts. */
function* resourcesInParts<R extends ConfigResourceChange>(
  resources: readonly R[],
): Iterable<readonly R[]> {
  let [from, items] = [0, 0];
  for (const [at, { configs }] of resources.entries()) {
    items += 1 + configs.length;
    if (items < ITEMS_PER_PART && at < resources.length - 1) continue;
    yield resources.slice(from, at + 1);
    [from, items] = [at + 1, 0];
  }
}

const keyOf = ({
  resourceType,
  resourceName,
}: Pick<ConfigResourceChange, 'resourceType' | 'resourceName'>): string =>
  `${resourceType}:${resourceName}`;

/** Undefined if the controller decides. */
function localOutcome<R extends ConfigResourceChange>(
  resource: R,
  session: Session,
  services: Services,
  changeLoggers: ((resource: R) => Outcome) | undefined,
): Outcome | undefined {
  const { resourceType, resourceName, configs } = resource;
  // Kafka's PlaintextAdminIntegrationTest compares the next two messages.
  if (new Set(configs.map(({ name }) => name)).size < configs.length) {
    return invalidRequest('Error due to duplicate config keys');
  }
  const withoutValue = configs.filter(
    ({ value, configOperation }) => value === null && configOperation !== DELETE,
  );
  if (withoutValue.length > 0) {
    const names = withoutValue.map(({ name }) => name).join(', ');
    return invalidRequest(`Null value not supported for : ${names}`);
  }
  const type = resourceTypeOf(resourceType);
  if (type === 'brokerLogger' && changeLoggers !== undefined) return changeLoggers(resource);
  if (type === undefined || type === 'brokerLogger') {
    return invalidRequest(`Unknown resource type ${resourceType}`);
  }
  if (type !== 'broker') {
    const isAtController = session.listenerType === 'controller';
    return isAtController ? configAclError('alterConfigs', resource, session) : undefined;
  }
  // The ACL comes first, because the checks read files that the client names.
  return (
    configAclError('alterConfigs', resource, session) ??
    brokerConfigError(resourceName, configs, session, services)
  );
}

const REPEATED = invalidRequest('Each resource must appear at most once.');
const NO_RESULT: Outcome = { errorCode: Errors.UNKNOWN_SERVER_ERROR, errorMessage: null };
