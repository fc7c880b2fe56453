/** A client of a `ShareBroker` on its own connection. */
import { ShareAcknowledge, ShareFetch } from '../../../src/protocol/apis';
import { errorName } from '../../../src/protocol/errors';
import { RawClient } from '../support/raw-client';
import type { ShareBroker } from '../support/share-broker';
import {
  type Acknowledged,
  FETCH_DEFAULTS,
  type FetchDraft,
  textOf,
  topicsOf,
} from '../support/share-member';

/** A member of the group `g` that reads `t-1`, and takes exactly `maxRecords`. */
export class ShareConsumer {
  readonly client: RawClient;
  #epoch = 0;

  constructor(
    private readonly node: ShareBroker,
    private readonly memberId: string,
  ) {
    this.client = new RawClient(node.broker.machine.network, 'node', 9092);
  }

  #common(said: readonly Acknowledged[]) {
    const topics = topicsOf(this.node.key.topicId, [1], said);
    return { groupId: 'g', memberId: this.memberId, shareSessionEpoch: this.#epoch++, topics };
  }

  send(fields: Partial<FetchDraft> = {}, ...said: Acknowledged[]): Promise<void> {
    const request = { ...FETCH_DEFAULTS, ...this.#common(said), shareAcquireMode: 1, ...fields };
    this.client.send(ShareFetch, 2, request);
    return this.node.world.advance(20);
  }

  get response() {
    return this.client.response(ShareFetch, 2);
  }

  async fetch(fields: Partial<FetchDraft> = {}, ...said: Acknowledged[]): Promise<string> {
    await this.send(fields, ...said);
    return textOf(this.response);
  }

  sendAcknowledge(said: Acknowledged[], fields: { shareSessionEpoch?: number } = {}) {
    this.client.send(ShareAcknowledge, 2, { ...this.#common(said), ...fields });
    return this.node.world.advance(20);
  }

  get acknowledgeError(): string {
    const response = this.client.response(ShareAcknowledge, 2);
    return errorName((response.responses[0]?.partitions[0] ?? response).errorCode);
  }

  async acknowledge(...said: Acknowledged[]): Promise<string> {
    await this.sendAcknowledge(said);
    return this.acknowledgeError;
  }

  disconnect(): Promise<void> {
    this.client.link.destroy();
    return this.node.world.advance(20);
  }
}
