/**
 * Records which address each bootstrapping client was given, and from which hosts clients got past
 * bootstrapping. A client that cannot reach the advertised address gets no error from any broker.
 */

import { BoundedMap } from '../../base/bounded-map';
import type { NodeId } from '../../base/ids';
import type { MonotonicMs } from '../../base/times';
import type { ResponseDraft } from '../../protocol/api';
import type { FindCoordinator } from '../../protocol/apis/find-coordinator';
import type { Metadata } from '../../protocol/apis/metadata';
import type { ObservedRequest } from '../../server/client-observer';
import { EncodedResponse } from '../../server/forwarding/encoded-response';
import type { Session } from '../../server/session';
import { hostAndPort, isSameAddress } from '../../settings/listeners';
import { IncidentLog, shorten, toClientName } from './incident-log';
import { type AdvertisedAddress, formatOrigin, type Occurrences } from './reports/evidence';
import { getRequestGroups, type RequestNames } from './request-names';

const MAX_ORIGINS = 1000;

/** The broker to which a response directs a client. */
interface Destination {
  readonly nodeId: NodeId;
  readonly host: string;
  readonly port: number;
  /** The topic that the client looked up. Null if it asked for a coordinator or the brokers. */
  readonly topic: string | null;
}

/**
 * Collects the evidence from which `explain` detects a wrong `advertised.listeners`. An origin is a
 * listener together with the host of a client, as `LISTENER host`.
 */
export class AdvertisedAddressLog {
  /** The addresses that clients were directed to. */
  readonly entries = new IncidentLog<
    Omit<AdvertisedAddress, keyof Occurrences | 'isOpen'>,
    MonotonicMs
  >();
  /** The origins of closed connections that got past bootstrapping, oldest first. */
  readonly #closedOrigins = new BoundedMap<string, true>(MAX_ORIGINS);

  constructor(
    private readonly nodeId: NodeId,
    private readonly openSessions: ReadonlyMap<Session, unknown>,
  ) {}

  /** The origins from which a connection, open or closed, got past bootstrapping. */
  get activeOrigins(): string[] {
    const origins = new Set(this.#closedOrigins.keys());
    for (const session of this.openSessions.keys()) {
      if (!session.isBootstrapping) origins.add(formatOrigin(session));
    }
    return [...origins];
  }

  /** Records the address in a response. The connection must still be bootstrapping. */
  onResponse(
    { handler, session, body }: ObservedRequest,
    response: unknown,
    nowMs: MonotonicMs,
  ): void {
    const { local, listener, authenticator } = session;
    if (local === undefined || authenticator?.hasAuthenticated === false) return;
    if (response === undefined || response instanceof EncodedResponse) return;

    const destination = this.#findDestination(handler.api.name, body as RequestNames, response);
    if (destination === undefined) return;
    const isThisNode = destination.nodeId === this.nodeId;
    // The client is connected to this very address, so it can reach it.
    if (isThisNode && isSameAddress(destination, local)) return;

    const [group] = getRequestGroups(body as RequestNames);
    const advertised = {
      ...toClientName(session),
      listener,
      nodeId: destination.nodeId,
      address: hostAndPort(destination),
      localAddress: isThisNode ? hostAndPort(local) : null,
      topic: destination.topic,
      group: group === undefined ? null : shorten(group),
    };
    // Like those of the other logs, this limit applies to the real address, and not to the origin.
    this.entries.add(`${listener} ${advertised.host}`, advertised, nowMs);
  }

  onClosed(session: Session): void {
    if (session.isBootstrapping) return;
    this.#closedOrigins.setNewest(formatOrigin(session), true);
  }

  /**
   * Returns the broker to which the response directs the client, if any. The first coordinator or
   * partition serves as a sample, so that a response adds at most one entry to the log.
   */
  #findDestination(api: string, request: RequestNames, response: unknown): Destination | undefined {
    if (api === 'FindCoordinator') {
      return readCoordinator(response as ResponseDraft<typeof FindCoordinator>);
    }
    // A request for all topics does not count, because health checks send those.
    if (api !== 'Metadata' || !request.topics) return undefined;

    const { brokers, topics } = response as ResponseDraft<typeof Metadata>;
    const [topic] = topics;
    // A client that asks only for the brokers may connect to any, so this one stands for them all.
    const brokerId = topic === undefined ? this.nodeId : topic.partitions[0]?.leaderId;
    const broker = brokers.find(({ nodeId }) => nodeId === brokerId);
    if (broker === undefined) return undefined;
    const { nodeId, host, port } = broker;
    return { nodeId, host, port, topic: topic?.name ?? null };
  }
}

function readCoordinator(response: ResponseDraft<typeof FindCoordinator>): Destination | undefined {
  // Before version 4, the response has the fields of its only coordinator at the top level.
  // That is why they are optional, although a response without an error has them all.
  const { errorCode, nodeId, host, port } = response.coordinators?.[0] ?? response;
  if (errorCode || nodeId === undefined || host === undefined || port === undefined) {
    return undefined;
  }
  return { nodeId, host, port, topic: null };
}
