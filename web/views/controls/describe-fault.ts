/** Describes a fault in one sentence, for the preview in the form and for the list of faults. */
import { escapeInvisible, pluralize } from '../../lib/format';

/**
 * The argument of the test control `inject`, as JSON. One field names the effect, and the others
 * select requests, for example `{ latency: 500, api: 'Produce', times: 2 }`.
 */
export type Fault = Readonly<Record<string, unknown>>;

/** The filters of a request fault can have any length, so its description is truncated. */
const MAX_DESCRIPTION_LENGTH = 600;

/** The effects that the form offers. Tests can also inject `hold` and `duplicate`. */
const FORM_EFFECTS = [
  'error',
  'latency',
  'throttle',
  'loseResponse',
  'truncateResponse',
  'resetConnection',
  'staleMetadata',
] as const;

/** The name of the field that says what a fault does to a request. */
export type FaultEffect = (typeof FORM_EFFECTS)[number];

/**
 * Says what a fault does to which requests, with invisible characters escaped. It also describes
 * faults that tests have injected, which can have effects and filters that the form does not offer.
 */
export function describeFault(fault: Fault): string {
  if (fault.duplicate) return escapeInvisible(`Appends each record of ${fault.topic} twice.`);
  return escapeInvisible(describeRequestFault(fault).slice(0, MAX_DESCRIPTION_LENGTH));
}

function describeRequestFault(fault: Fault): string {
  // The only other kind of fault holds requests back until a test releases them.
  const effect = FORM_EFFECTS.find((name) => fault[name] !== undefined) ?? 'hold';
  const requests = describeAffectedRequests(fault, effect);

  switch (effect) {
    case 'error':
      return `Responds to ${requests} with the error ${fault.error}.`;
    case 'latency':
      return `Delays the response to ${requests} by ${fault.latency} ms.`;
    case 'throttle':
      return `Throttles the client for ${fault.throttle} ms after ${requests}.`;
    case 'loseResponse':
      return `Handles ${requests}, and closes the connection without a response.`;
    case 'truncateResponse':
      return `Handles ${requests}, and closes the connection mid-response.`;
    case 'resetConnection':
      return `Resets the connection instead of handling ${requests}.`;
    case 'staleMetadata':
      return `Responds to ${requests} with the metadata from the time of the injection.`;
    case 'hold':
      return `Holds ${requests}.`;
  }
}

/** Returns, for example, `every request` or `2 Produce requests (topic: orders)`. */
function describeAffectedRequests(fault: Fault, effectField: FaultEffect | 'hold'): string {
  const { api, times, ...otherFields } = fault;
  const noun = api === undefined ? 'request' : `${api} request`;

  // Without `times`, a fault for the nth request happens once, and any other fault never ends.
  const defaultLimit = fault.nth === undefined ? undefined : 1;
  const limit = times ?? defaultLimit;
  const requests = limit === undefined ? `every ${noun}` : pluralize(Number(limit), noun);

  const filters = Object.entries(otherFields)
    .filter(([name, value]) => name !== effectField && value !== undefined)
    .map(([name, value]) => `${name}: ${value}`);
  return filters.length === 0 ? requests : `${requests} (${filters.join(', ')})`;
}
