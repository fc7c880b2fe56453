/** Reports which client caused a topic to exist although a test has tried to delete it. */
import { BoundedMap } from '../../base/bounded-map';
import type { Uuid } from '../../base/ids';
import { whenReady } from '../../base/when-ready';
import type { TestableNode } from '../../broker/testable-node';
import { printWarning } from '../../platform/process/host-process';
import type { ResponseDraft } from '../../protocol/api';
import type { CreateTopics } from '../../protocol/apis/create-topics';
import { Errors } from '../../protocol/errors';
import { EncodedResponse } from '../../server/forwarding/encoded-response';
import { decodeForwarded } from '../../server/response-errors';
import { observerOf } from '../../tools/observer/observer';
import type { ClientRequest, Stage } from '../traffic/traffic';

type Response = ResponseDraft<typeof CreateTopics>;

const MAX_TOPICS = 1000;
const MAX_LISTED = 10;

export class LeftoverTopics implements Stage {
  readonly type = 'clients';
  /** By topic id, because the readers say nothing about a later topic with the same name. */
  readonly #readers = new BoundedMap<Uuid, string>(MAX_TOPICS);
  readonly #printed = new BoundedMap<string, true>(MAX_TOPICS);

  constructor(private readonly running: () => readonly TestableNode[]) {}

  /** A reset or a restore would have deleted the topic, if it had no readers. */
  onKept(topicId: Uuid, readers: readonly string[]): void {
    const more = readers.length > MAX_LISTED ? ` and ${readers.length - MAX_LISTED} more` : '';
    this.#readers.setNewest(topicId, readers.slice(0, MAX_LISTED).join(', ') + more);
  }

  /** Whether a reset or a restore could not delete the topic, because a consumer was open. */
  wasKept(topicId: Uuid): boolean {
    return this.#readers.has(topicId);
  }

  /** Undefined unless a client is known to be the reason that the topic exists. */
  explain(name: string): string | undefined {
    for (const { services } of this.running()) {
      const topic = services.image().topicByName(name);
      const readers = topic && this.#readers.get(topic.id);
      if (readers !== undefined) {
        return (
          `It was not deleted between tests, because a consumer was still open (${readers}). ` +
          'Close that consumer at the end of its test, or create the topic only once.'
        );
      }
      const { autoCreated, deleted } = observerOf(services);
      const clientId = autoCreated.get(name);
      if (clientId !== undefined && deleted.has(name)) {
        return (
          `It was deleted, but then the client ${JSON.stringify(clientId)} asked for it, which ` +
          'created it automatically. If an earlier test left that client open, close it there. ' +
          'Otherwise create the topic before the client uses it.'
        );
      }
    }
    return undefined;
  }

  handle({ entry, request, services }: ClientRequest, next: () => unknown): unknown {
    if (entry.api !== 'CreateTopics') return next();
    return whenReady(next(), (result) => {
      if (!entry.topics.some((name) => this.explain(name))) return result;
      // A controller on another node responds with bytes.
      const response = (
        result instanceof EncodedResponse
          ? decodeForwarded(request.handler.api, entry.version, result)
          : result
      ) as Response | undefined;
      const topics = response?.topics.map((topic) => this.#withReason(topic));
      return topics && !services.settings.get('ottla.strict') ? { ...response, topics } : result;
    });
  }

  /** Also prints the reason, because clients such as KafkaJS do not show the broker's message. */
  #withReason(topic: Response['topics'][number]) {
    const reason = topic.errorCode === Errors.TOPIC_ALREADY_EXISTS && this.explain(topic.name);
    if (!reason) return topic;
    const errorMessage = `Topic '${topic.name}' already exists. ${reason}`;
    if (!this.#printed.has(topic.name)) printWarning(`ottla: ${errorMessage}`);
    this.#printed.set(topic.name, true);
    return { ...topic, errorMessage };
  }
}
