/**
 * Judges and describes what has gone wrong for a single client: error codes in responses, injected
 * faults, and advertised addresses that it cannot reach. The checks decide whether that client has
 * anything to do with their group.
 */
import { type ErrorName, Errors, errorName, isRetriable } from '../../protocol/errors';
import { suggestRemedy } from '../admin/denials';
import type { Trace } from '../observer/reports/consumer-traces';
import { type AdvertisedAddress, type Failure, formatOrigin } from '../observer/reports/evidence';
import type { ClientFacts } from './client-facts';
import { isRecent } from './connections';
import type { Finding } from './finding';
import { appendCommand } from './missing-access';
import { formatClient, formatCode, formatDetail, msg, type Phrase } from './sentence';

/** The APIs that need the ACL to write a topic. */
export const WRITE_APIS = ['Produce', 'AddPartitionsToTxn'];

/** Every client fails now and then while it connects, so fewer failed attempts are normal. */
const MIN_FAILED_ATTEMPTS = 3;
/** Failures that last for less than this are normal too. */
const MIN_FAILURE_DURATION_MS = 2000;
/** A client that has not repeated a failed request within this time is no longer retrying. */
const MAX_BACKOFF_MS = 10_000;

/** Clients recover from these errors, although they are not retriable. */
const TRANSIENT_ERRORS: readonly number[] = [
  Errors.UNKNOWN_MEMBER_ID,
  Errors.ILLEGAL_GENERATION,
  Errors.FENCED_MEMBER_EPOCH,
  Errors.STALE_MEMBER_EPOCH,
  Errors.OFFSET_OUT_OF_RANGE,
  Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
  Errors.UNKNOWN_PRODUCER_ID,
];

const RECORD_REMEDY = 'correct the records or the settings of the topic';
const ADDRESS_REMEDY = 'check that each advertised address leads to its own broker';
const FENCING_REMEDY = 'give each producer its own transactional.id, and end transactions in time';
/** What to do about an error, by its name. */
const REMEDIES: Readonly<Partial<Record<ErrorName, string>>> = {
  MESSAGE_TOO_LARGE: 'send smaller records, or raise max.message.bytes of the topic',
  INVALID_RECORD: RECORD_REMEDY,
  CORRUPT_MESSAGE: RECORD_REMEDY,
  INVALID_TIMESTAMP: 'send milliseconds since 1970, or change the timestamp limits of the topic',
  NOT_ENOUGH_REPLICAS: 'start the brokers that are out of sync, or lower min.insync.replicas',
  UNKNOWN_TOPIC_OR_PARTITION: 'use a topic and partition that exist',
  NOT_LEADER_OR_FOLLOWER: ADDRESS_REMEDY,
  NOT_COORDINATOR: ADDRESS_REMEDY,
  COORDINATOR_NOT_AVAILABLE:
    'start as many brokers as offsets.topic.replication.factor and ' +
    'transaction.state.log.replication.factor require, or lower these settings',
  UNSUPPORTED_COMPRESSION_TYPE: 'use a newer client, or another compression codec',
  PRODUCER_FENCED: FENCING_REMEDY,
  INVALID_PRODUCER_EPOCH: FENCING_REMEDY,
  CLUSTER_AUTHORIZATION_FAILED: 'an idempotent producer needs Write on a topic',
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 'grant it Write on its transactional id',
  INCONSISTENT_GROUP_PROTOCOL: 'configure an assignor that all members of the group support',
  INVALID_SESSION_TIMEOUT:
    'keep session.timeout.ms between group.min.session.timeout.ms and group.max.session.timeout.ms',
  UNKNOWN_MEMBER_ID: 'while a group has members, only they may commit offsets',
  GROUP_ID_NOT_FOUND: 'a group of another type has this id, so choose another id or delete it',
};

/** Whether a failure still affects its client. A transient error does only while it recurs. */
export function isPersistent(failure: Failure): boolean {
  if (failure.hasRecovered) return false;
  return !isTransient(failure) || isRecurring(failure);
}

function isTransient({ api, code }: Failure): boolean {
  // This error is retriable, but lasts until a replica is back.
  if (code === Errors.NOT_ENOUGH_REPLICAS) return false;
  // A request about offsets can arrive before the first member has created the group.
  if (code === Errors.GROUP_ID_NOT_FOUND && api.startsWith('Offset')) return true;
  return isRetriable(code) || TRANSIENT_ERRORS.includes(code);
}

function isRecurring({ count, recurrences, firstAgoMs, lastAgoMs }: Failure): boolean {
  // `count` spans all outages, and each outage may cost a few attempts.
  const outageCount = recurrences + 1;
  return (
    count >= MIN_FAILED_ATTEMPTS * outageCount &&
    firstAgoMs - lastAgoMs >= MIN_FAILURE_DURATION_MS &&
    lastAgoMs < MAX_BACKOFF_MS
  );
}

/** Returns a sentence with the error and its remedy. It must follow one that names the client. */
export function describeFailure({ api, code, detail, topic, principal }: Failure): Phrase {
  const name = errorName(code);
  const reason = detail === name ? '' : formatDetail(detail);
  if (code !== Errors.TOPIC_AUTHORIZATION_FAILED || topic === null) {
    const remedy = REMEDIES[name] ?? "see the client's log for details";
    return msg`It receives ${formatCode(name)} for ${api}${reason}: ${remedy}.`;
  }

  // A failure does not say whether a deny ACL caused it, so the advice covers both cases.
  const operation = WRITE_APIS.includes(api) ? 'write' : 'read';
  const remedy = suggestRemedy({
    resourceType: 'topic',
    name: topic,
    principal,
    operation,
    deniedBy: null,
  });
  const advice = 'delete any ACL that denies that, and add one that allows it';
  return msg`It receives ${formatCode(name)} for ${api}${reason}, because ${formatCode(principal)}
    is not allowed to ${operation} it: ${appendCommand(advice, remedy)}.`;
}

/** Explains the first fault that a test has injected into one of these connections. */
export function explainInjectedFault(traces: readonly Trace[]): Finding | undefined {
  for (const { clientId, fault } of traces) {
    if (fault === null) continue;
    const client = formatClient(clientId);
    const parts =
      fault.name === 'hold'
        ? msg`A hold is blocking the ${fault.api} requests of the client ${client}: end it with
          ${formatCode('release()')}.`
        : msg`The injected fault ${formatCode(fault.name)} affects the ${fault.api} requests of the
          client ${client}: remove the fault.`;
    return { cause: 'injected-fault', isProblem: true, parts };
  }
  return undefined;
}

/** Explains the latest relevant address that a client was given, but has never connected to. */
export function explainUnreachableAddress(
  facts: ClientFacts,
  isRelevant: (address: AdvertisedAddress) => boolean,
): Finding | undefined {
  const unreachableAddress = facts.advertisedAddresses.find(
    (address) => isRelevant(address) && isUnreachable(facts, address),
  );
  if (unreachableAddress === undefined) return undefined;

  const evidence = describeUnreachableAddress(unreachableAddress);
  const parts = msg`${evidence}: ${suggestAddressRemedy(unreachableAddress)}.`;
  return { cause: 'unreachable-address', isProblem: true, parts };
}

function describeUnreachableAddress(advertised: AdvertisedAddress): Phrase {
  const { clientId, host, nodeId, address, localAddress } = advertised;
  if (localAddress === null) {
    return msg`The client ${formatClient(clientId)} at ${host} was told to connect to broker
      ${nodeId} at ${formatCode(address)}, but no request from its host followed`;
  }
  return msg`The client ${formatClient(clientId)} at ${host} reached the broker at
    ${formatCode(localAddress)} and was told to connect to broker ${nodeId} at
    ${formatCode(address)}, but no request from its host followed`;
}

function suggestAddressRemedy({ listener, group }: AdvertisedAddress): Phrase {
  const remedy = msg`set ${formatCode('advertised.listeners')} for ${formatCode(listener)} to an
    address that the client can reach`;
  return group === null ? msg`unless it is a tool that only looks up brokers, ${remedy}` : remedy;
}

/** Whether no client from that host has proceeded past bootstrapping on the advertised broker. */
function isUnreachable({ activeOrigins }: ClientFacts, address: AdvertisedAddress): boolean {
  const { nodeId, listener, host, localAddress, count, firstAgoMs } = address;
  const origins = activeOrigins.get(nodeId);
  // A broker that sent no report may well have been reached.
  if (origins === undefined) return false;
  if (origins.includes(formatOrigin({ listener, clientHost: host }))) return false;

  const isRepeated = count >= MIN_FAILED_ATTEMPTS;
  const isOverdue = firstAgoMs >= MIN_FAILURE_DURATION_MS;
  // The address that the client has used is known only if a broker has advertised itself. Without
  // it, more evidence is needed.
  return localAddress === null ? isRepeated && isOverdue : isRepeated || isOverdue;
}

/** Whether the client keeps waiting for a topic. A tool disconnects after it has looked one up. */
export function isAwaitingTopic({ topic, count, isOpen }: AdvertisedAddress): boolean {
  return topic !== null && (isOpen || count >= MIN_FAILED_ATTEMPTS);
}

/** Lists the groups whose clients fail. They need not have members, or exist. */
export function listGroupsWithFailures(facts: ClientFacts): string[] {
  // Without a group in the query, brokers report only connections with a rejected request.
  const traceGroups = facts.connections.traces.filter(isRecent).map((trace) => trace.consumerGroup);
  // A client that has left after its poll interval, but is still connected, may have polled late.
  const latePolls = facts.departures.filter(
    ({ isOpen, pollIntervalMs }) => isOpen && pollIntervalMs !== null,
  );
  const incidents = [
    ...facts.failures.filter(isPersistent),
    ...latePolls,
    ...facts.advertisedAddresses.filter((address) => isUnreachable(facts, address)),
  ];
  return [...traceGroups, ...incidents.map(({ group }) => group)].filter((group) => group !== null);
}
