/**
 * Records which address each bootstrapping client was given, and from which hosts clients got past
 * bootstrapping. A client that cannot reach the advertised address gets no error from any broker.
 */
import { BoundedMap } from '../../base/bounded-map';
import type { ResponseDraft } from '../../protocol/api';
import type { FindCoordinator } from '../../protocol/apis/find-coordinator';
import type { Metadata } from '../../protocol/apis/metadata';
import type { ObservedRequest } from '../../server/client-observer';
import { EncodedResponse } from '../../server/forwarding/encoded-response';
import type { Session } from '../../server/session';
import { hostAndPort, isSameAddress } from '../../settings/listeners';
import { clientNameOf } from './failure-log';
import { IncidentLog, shorten } from './incident-log';
import type { AdvertisedAddress, Occurrences } from './reports/evidence';
import { groupsOf, type Names } from './request-names';

const MAX_ORIGINS = 1000;

const originOf = ({ listener, clientHost }: Session): string => `${listener} ${clientHost}`;

export class AdvertisedAddressLog {
  /** Their times are monotonic. */
  readonly entries = new IncidentLog<Omit<AdvertisedAddress, keyof Occurrences | 'isOpen'>>();
  /** The origins of closed connections that got past bootstrapping, oldest first. */
  readonly #closedOrigins = new BoundedMap<string, true>(MAX_ORIGINS);

  constructor(
    private readonly nodeId: number,
    private readonly openSessions: ReadonlyMap<Session, unknown>,
  ) {}

  get activeOrigins(): string[] {
    const open = [...this.openSessions.keys()].filter(({ isBootstrapping }) => !isBootstrapping);
    return [...new Set([...this.#closedOrigins.keys(), ...open.map(originOf)])];
  }

  /** Call it only for connections that are still bootstrapping. */
  onResponse({ handler, session, body }: ObservedRequest, response: unknown, nowMs: number): void {
    const { local, listener, authenticator } = session;
    if (local === undefined || authenticator?.hasAuthenticated === false) return;
    if (response === undefined || response instanceof EncodedResponse) return;
    const target = this.#destinationIn(handler.api.name, body as Names, response);
    if (target === undefined) return;
    const isOwn = target.nodeId === this.nodeId;
    if (isOwn && isSameAddress(target, local)) return;
    const [group] = groupsOf(body as Names);
    const advertised = {
      ...clientNameOf(session),
      listener,
      nodeId: target.nodeId,
      address: hostAndPort(target),
      localAddress: isOwn ? hostAndPort(local) : null,
      topic: target.topic ?? null,
      group: group === undefined ? null : shorten(group),
    };
    this.entries.add(originOf(session), advertised, nowMs);
  }

  onClosed(session: Session): void {
    if (session.isBootstrapping) return;
    this.#closedOrigins.setNewest(originOf(session), true);
  }

  /** The broker to which the response directs the client, if the client needs to connect to one. */
  #destinationIn(
    api: string,
    request: Names,
    response: unknown,
  ): { nodeId: number; host: string; port: number; topic?: string | undefined } | undefined {
    if (api === 'FindCoordinator') {
      const found = response as ResponseDraft<typeof FindCoordinator>;
      const { errorCode, nodeId = -1, host = '', port = 0 } = found.coordinators?.[0] ?? found;
      return errorCode ? undefined : { nodeId, host, port };
    }
    // Health checks list all topics.
    if (api !== 'Metadata' || !request.topics) return undefined;
    const { brokers, topics } = response as ResponseDraft<typeof Metadata>;
    const [topic] = topics;
    const id = topic === undefined ? this.nodeId : topic.partitions[0]?.leaderId;
    const broker = brokers.find(({ nodeId }) => nodeId === id);
    return broker && { ...broker, topic: topic?.name ?? undefined };
  }
}
