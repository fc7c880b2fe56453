/** Assigns producer ids to this broker's clients, from blocks that the controller allocates. */
import type { BrokerEpoch, NodeId, ProducerId } from '../../base/ids';
import { AllocateProducerIds } from '../../protocol/apis/allocate-producer-ids';
import { ApiError, Errors } from '../../protocol/errors';
import type { NewProducer, ProducerIdManager } from '../../server/services';
import type { ControllerClient } from '../connections/controller-client';

export interface ProducerIdBlock {
  readonly first: ProducerId;
  readonly length: number;
}

/** Share of a block that is used up when the next block is requested. */
const PREFETCH_AT = 0.9;

export class RpcProducerIdManager implements ProducerIdManager {
  #next = 0;
  #end = 0;
  #prefetchAt = 0;
  #nextBlock: ProducerIdBlock | undefined;
  #request: Promise<void> | undefined;

  /** `allocate` requests a block from the controller. It rejects if there is none in time. */
  constructor(private readonly allocate: () => Promise<ProducerIdBlock>) {}

  /** Prefetches a block, so that the first client need not wait. */
  async fetchFirstBlock(): Promise<void> {
    await this.#fetch();
    this.#useNextBlock();
  }

  next(): NewProducer | Promise<NewProducer> {
    if (this.#next === this.#end) this.#useNextBlock();
    if (this.#next === this.#end) return this.#nextAfterFetch();
    return this.#assign();
  }

  ready(): Promise<void> | undefined {
    const isReady = this.#next < this.#end || this.#nextBlock !== undefined;
    return isReady ? undefined : this.#fetch();
  }

  /** Undefined if a block has to be fetched first. Fetches it, so that a retry succeeds. */
  nextIfAvailable(): ProducerId | undefined {
    if (this.#next === this.#end) this.#useNextBlock();
    if (this.#next < this.#end) return this.#assign().producerId;
    this.#prefetch();
    return undefined;
  }

  async #nextAfterFetch(): Promise<NewProducer> {
    while (this.#next === this.#end) {
      await this.#fetch();
      if (this.#next === this.#end) this.#useNextBlock();
    }
    return this.#assign();
  }

  #assign(): NewProducer {
    const producerId = this.#next;
    this.#next += 1;
    if (this.#next >= this.#prefetchAt && this.#nextBlock === undefined) this.#prefetch();
    return { producerId, producerEpoch: 0 };
  }

  #useNextBlock(): void {
    const block = this.#nextBlock;
    if (block === undefined) return;
    this.#nextBlock = undefined;
    this.#next = block.first;
    this.#end = block.first + block.length;
    this.#prefetchAt = block.first + Math.floor(block.length * PREFETCH_AT);
  }

  #prefetch(): void {
    // The next caller that needs the block fetches it again and gets the error then.
    this.#fetch().catch(() => undefined);
  }

  /** One request serves all callers that wait. */
  #fetch(): Promise<void> {
    if (this.#nextBlock !== undefined) return Promise.resolve();
    this.#request ??= this.allocate()
      .then((block) => {
        this.#nextBlock = block;
      })
      .finally(() => {
        this.#request = undefined;
      });
    return this.#request;
  }
}

/** Rejects with an ApiError if the controller allocates no block. */
export async function allocateProducerIds(
  controller: ControllerClient,
  brokerId: NodeId,
  brokerEpoch: BrokerEpoch,
): Promise<ProducerIdBlock> {
  const response = await controller.sendAsNode(AllocateProducerIds, { brokerId, brokerEpoch });
  if (response.errorCode !== Errors.NONE) {
    throw new ApiError(
      Errors.COORDINATOR_NOT_AVAILABLE,
      'the controller allocated no producer ids',
    );
  }
  return { first: response.producerIdStart, length: response.producerIdLen };
}
