/**
 * Remembers which address a client was told when it looked for a broker, and from where clients
 * have arrived. A client that cannot reach that address gets no error from any broker.
 */
import type { ResponseDraft } from '../../protocol/api';
import type { FindCoordinator } from '../../protocol/apis/find-coordinator';
import type { Metadata } from '../../protocol/apis/metadata';
import type { ObservedRequest } from '../../server/client-observer';
import { EncodedResponse } from '../../server/forwarding/encoded-response';
import type { Session } from '../../server/session';
import { hostAndPort, isSameAddress } from '../../settings/listeners';
import { clientNameOf } from './failure-log';
import { IncidentLog, shorten } from './incident-log';
import type { Direction, Repeats } from './reports/evidence';
import { groupsOf, type Names } from './request-names';

const MAX_ARRIVALS = 1000;

const originOf = ({ listener, clientHost }: Session): string => `${listener} ${clientHost}`;

export class AdvertisedAddressLog {
  /** Their times are monotonic. */
  readonly entries = new IncidentLog<Omit<Direction, keyof Repeats | 'isOpen'>>();
  /** Of closed connections. The oldest comes first. */
  readonly #arrivals = new Set<string>();

  constructor(
    private readonly nodeId: number,
    private readonly openSessions: ReadonlyMap<Session, unknown>,
  ) {}

  get arrivals(): string[] {
    const open = [...this.openSessions.keys()].filter(({ isBootstrapping }) => !isBootstrapping);
    return [...new Set([...this.#arrivals, ...open.map(originOf)])];
  }

  /** Call it for the connections that have only looked for brokers so far. */
  onResponse({ handler, session, body }: ObservedRequest, response: unknown, nowMs: number): void {
    const { local, listener, authenticator } = session;
    if (local === undefined || authenticator?.hasAuthenticated === false) return;
    if (response === undefined || response instanceof EncodedResponse) return;
    const told = this.#destinationIn(handler.api.name, body as Names, response);
    if (told === undefined) return;
    const isOwn = told.nodeId === this.nodeId;
    if (isOwn && isSameAddress(told, local)) return;
    const [group] = groupsOf(body as Names);
    const direction = {
      ...clientNameOf(session),
      listener,
      nodeId: told.nodeId,
      address: hostAndPort(told),
      reached: isOwn ? hostAndPort(local) : null,
      topic: told.topic ?? null,
      group: group === undefined ? null : shorten(group),
    };
    this.entries.add(originOf(session), direction, nowMs);
  }

  onClosed(session: Session): void {
    if (session.isBootstrapping) return;
    const origin = originOf(session);
    this.#arrivals.delete(origin);
    const [oldest = ''] = this.#arrivals.add(origin);
    if (this.#arrivals.size > MAX_ARRIVALS) this.#arrivals.delete(oldest);
  }

  /** The broker to which the response sends the client, unless it has no reason to go anywhere. */
  #destinationIn(
    api: string,
    request: Names,
    response: unknown,
  ): { nodeId: number; host: string; port: number; topic?: string | undefined } | undefined {
    if (api === 'FindCoordinator') {
      const whole = response as ResponseDraft<typeof FindCoordinator>;
      const { errorCode, nodeId = -1, host = '', port = 0 } = whole.coordinators?.[0] ?? whole;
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
