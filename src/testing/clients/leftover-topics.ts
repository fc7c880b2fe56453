/**
 * Explains why a topic still exists although a test has tried to delete it. The cause is a client
 * that was left open, and the next test would only see TOPIC_ALREADY_EXISTS.
 */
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
import { getObserver } from '../../tools/observer/observer';
import { formatClients } from '../traffic/client-connection';
import type { ClientRequest, Stage } from '../traffic/traffic';

type CreateTopicsResponse = ResponseDraft<typeof CreateTopics>;
type TopicResult = CreateTopicsResponse['topics'][number];

/** Beyond this number, the oldest topic loses its explanation, or may get a second warning. */
const MAX_TOPICS = 1000;

/** Remembers the topics that a reset had to keep, and adds the reason to errors of CreateTopics. */
export class LeftoverTopics implements Stage {
  readonly type = 'clients';
  /** The key is the id, because the readers say nothing about a later topic with the same name. */
  readonly #readerNamesByTopicId = new BoundedMap<Uuid, string>(MAX_TOPICS);
  readonly #warnedTopics = new BoundedMap<string, true>(MAX_TOPICS);

  constructor(private readonly listRunningNodes: () => readonly TestableNode[]) {}

  /** Records that a reset or a restore has kept the topic only because of these readers. */
  onKept(topicId: Uuid, readers: readonly string[]): void {
    this.#readerNamesByTopicId.setNewest(topicId, formatClients(readers));
  }

  /** Whether a reset or a restore could not delete the topic, because a consumer was open. */
  wasKept(topicId: Uuid): boolean {
    return this.#readerNamesByTopicId.has(topicId);
  }

  /** Says which client made the topic exist and what to do, if the cause is known. */
  explain(name: string): string | undefined {
    for (const { services } of this.listRunningNodes()) {
      const topic = services.image().topicByName(name);
      const readerNames = topic && this.#readerNamesByTopicId.get(topic.id);
      if (readerNames !== undefined) {
        return (
          `It was not deleted between tests, because a consumer was still open (${readerNames}). ` +
          'Close that consumer at the end of its test, or create the topic only once.'
        );
      }

      const { autoCreatedTopics, deletedTopics } = getObserver(services);
      const clientId = autoCreatedTopics.get(name);
      if (clientId !== undefined && deletedTopics.has(name)) {
        return (
          `It was deleted, but then the client ${JSON.stringify(clientId)} asked for it, which ` +
          'created it automatically. If an earlier test left that client open, close it there. ' +
          'Otherwise create the topic before the client uses it.'
        );
      }
    }
    return undefined;
  }

  handle(call: ClientRequest, next: () => unknown): unknown {
    if (call.entry.api !== 'CreateTopics') return next();
    return whenReady(next(), (result) => this.#explainErrors(call, result));
  }

  #explainErrors(call: ClientRequest, result: unknown): unknown {
    const hasLeftover = call.entry.topics.some((name) => this.explain(name) !== undefined);
    if (!hasLeftover) return result;
    const response = decodeResponse(call, result);
    if (response === undefined) return result;

    const topics: TopicResult[] = [];
    for (const topic of response.topics) {
      const errorMessage = this.#buildErrorMessage(topic);
      if (errorMessage === undefined) {
        topics.push(topic);
      } else {
        this.#warnOnce(topic.name, errorMessage);
        topics.push({ ...topic, errorMessage });
      }
    }
    // A strict broker prints the reasons too, but responds with Kafka's messages.
    return call.services.settings.get('ottla.strict') ? result : { ...response, topics };
  }

  #buildErrorMessage({ name, errorCode }: TopicResult): string | undefined {
    if (errorCode !== Errors.TOPIC_ALREADY_EXISTS) return undefined;
    const reason = this.explain(name);
    return reason && `Topic '${name}' already exists. ${reason}`;
  }

  /** The response alone is not enough, because KafkaJS and other clients hide its message. */
  #warnOnce(topic: string, message: string): void {
    if (!this.#warnedTopics.has(topic)) printWarning(`ottla: ${message}`);
    this.#warnedTopics.set(topic, true);
  }
}

/** A controller on another node responds with bytes, and the local one with an object. */
function decodeResponse(
  { request, entry }: ClientRequest,
  result: unknown,
): CreateTopicsResponse | undefined {
  const response =
    result instanceof EncodedResponse
      ? decodeForwarded(request.handler.api, entry.version, result)
      : result;
  return response as CreateTopicsResponse | undefined;
}
