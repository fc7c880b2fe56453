/** Calls the share coordinators on other brokers, which may be Apache Kafka. */
import { groupBy } from '../../base/group-by';
import type { NodeId } from '../../base/ids';
import { nextTurn } from '../../base/next-turn';
import { ChannelError } from '../../client/channel';
import type { RequestDraft, ResponseOf } from '../../protocol/api';
import { DeleteShareGroupState } from '../../protocol/apis/delete-share-group-state';
import { InitializeShareGroupState } from '../../protocol/apis/initialize-share-group-state';
import { ReadShareGroupState } from '../../protocol/apis/read-share-group-state';
import { ReadShareGroupStateSummary } from '../../protocol/apis/read-share-group-state-summary';
import { WriteShareGroupState } from '../../protocol/apis/write-share-group-state';
import { EncodingError, type ErrorCode, Errors } from '../../protocol/errors';
import type { FieldsOf, Operation, ResultOf } from '../../share/coordinator/coordinator';
import { coordinatorKey, type SharePartitionKey } from '../../share/persister';
import type { InterBrokerClient } from '../connections/inter-broker-client';
import type { CoordinatorContext } from '../coordination/runtime';
import { coordinatorError } from './coordinator';

const APIS = {
  initialize: InitializeShareGroupState,
  read: ReadShareGroupState,
  write: WriteShareGroupState,
  delete: DeleteShareGroupState,
  readSummary: ReadShareGroupStateSummary,
} as const;
type StateApi = (typeof APIS)[Operation];

const MAX_PARTITIONS_PER_REQUEST = 500;

interface Call {
  readonly key: SharePartitionKey;
  readonly fields: object;
  readonly resolve: (result: object) => void;
}

export class RemoteCoordinators {
  /** The calls that wait for the next request, by broker, API and group. */
  readonly #outboxes = new Map<string, Call[]>();

  constructor(
    private readonly context: Pick<CoordinatorContext, 'clock' | 'failed'>,
    private readonly client: InterBrokerClient,
  ) {}

  /**
   * Makes one attempt. NETWORK_EXCEPTION if the broker does not respond. A key may have only one
   * call at a time, because a response has one result for each partition.
   */
  call<Name extends Operation>(
    nodeId: NodeId,
    operation: Name,
    key: SharePartitionKey,
    fields: FieldsOf<Name>,
  ): Promise<ResultOf<Name>> {
    const id = `${nodeId} ${operation} ${key.groupId}`;
    const outbox = this.#outboxes.get(id) ?? [];
    const sendAll = async (): Promise<void> => {
      await nextTurn(this.context.clock);
      // A broker handles the requests of a connection one by one. So sending early gains nothing,
      // and the calls that arrive meanwhile share the next request.
      while (outbox.length > 0) {
        const calls = outbox.splice(0, MAX_PARTITIONS_PER_REQUEST);
        await this.#send(nodeId, APIS[operation], key.groupId, calls);
      }
      this.#outboxes.delete(id);
    };
    if (!this.#outboxes.has(id)) {
      this.#outboxes.set(id, outbox);
      sendAll().catch(this.context.failed);
    }
    return new Promise((resolve) => {
      outbox.push({ key, fields, resolve: resolve as Call['resolve'] });
    });
  }

  async #send(nodeId: NodeId, api: StateApi, groupId: string, calls: Call[]): Promise<void> {
    const topics = [...groupBy(calls, ({ key }) => key.topicId)].map(([topicId, ofTopic]) => ({
      topicId,
      partitions: ofTopic.map(({ key, fields }) => ({ partition: key.partition, ...fields })),
    }));
    let response: ResponseOf<StateApi>;
    try {
      const request = { groupId, topics } as RequestDraft<StateApi>;
      response = await this.client.request(nodeId, api, request);
    } catch (error) {
      if (!(error instanceof ChannelError || error instanceof EncodingError)) throw error;
      const errorCode = error instanceof ChannelError ? Errors.NETWORK_EXCEPTION : error.code;
      for (const { resolve } of calls) resolve({ errorCode, errorMessage: error.message });
      return;
    }
    const results = new Map<string, object>();
    for (const { topicId, partitions } of response.results) {
      for (const { partition, errorCode, errorMessage, ...found } of partitions) {
        const failure = { errorCode: errorCode as ErrorCode, errorMessage };
        const success = 'stateEpoch' in found ? found : { isStored: true };
        const key = coordinatorKey({ groupId, topicId, partition });
        results.set(key, errorCode === Errors.NONE ? success : failure);
      }
    }
    for (const { key, resolve } of calls) {
      resolve(results.get(coordinatorKey(key)) ?? coordinatorError(Errors.UNKNOWN_SERVER_ERROR));
    }
  }
}
