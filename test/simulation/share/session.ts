/** One share session of a consumer with one broker. It ends with the first error. */
import type { Uuid } from '../../../src/base/ids';
import type { Channel } from '../../../src/client/channel';
import type { Platform } from '../../../src/platform/platform';
import type { ResponseOf } from '../../../src/protocol/api';
import { ShareAcknowledge, ShareFetch } from '../../../src/protocol/apis';
import { Errors } from '../../../src/protocol/errors';
import { isControl } from '../../../src/protocol/records/batch';
import { batchPositions } from '../../../src/protocol/records/batches';
import { expectNoError } from '../clients/cluster-view';
import { valuesOf } from '../transactions/committed-read';
import type { Oracle } from './oracle';
import { type QueuePartition, SHARE_GROUP, type ShareSlot } from './plan';
import {
  ACKNOWLEDGE_TYPES,
  type AcknowledgeType,
  type Exchange,
  type Lock,
  type RecordLedger,
} from './record-ledger';

export interface SessionOwner {
  readonly memberId: string;
  readonly platform: Platform;
  readonly slot: ShareSlot;
  readonly ledger: RecordLedger;
  readonly oracle: Oracle;
  /** The partitions to fetch from this broker. If there are none, the session closes. */
  wantedFrom(host: string): readonly QueuePartition[];
  /** Returns undefined to keep working on the record. */
  chooseAcknowledgeType(lock: Lock): AcknowledgeType | undefined;
  /** Works on the records for a while. */
  work(): Promise<void>;
}

/** One partition in one request. */
interface Part {
  readonly partition: QueuePartition;
  readonly held: Map<number, Lock>;
  readonly acknowledgements: readonly (readonly [Lock, AcknowledgeType])[];
  readonly leadership: ReturnType<Oracle['leadership']>;
}

type Fetched = ResponseOf<typeof ShareFetch>['responses'][number]['partitions'][number];

const CLOSE = -1;
const MAX_WAIT_MS = 400;

export class ShareSession {
  #epoch = 0;
  #fetching: readonly QueuePartition[] = [];
  /**
   * The locks by partition and offset. They stay when their partition is removed from the session.
   */
  readonly #held = new Map<QueuePartition, Map<number, Lock>>();

  constructor(
    private readonly owner: SessionOwner,
    private readonly host: string,
    private readonly channel: Channel,
  ) {}

  async run(): Promise<void> {
    for (;;) {
      const wanted = this.owner.wantedFrom(this.host);
      if (wanted.length === 0) break;
      await this.#exchange(wanted, this.#epoch);
      this.#epoch += 1;
      await this.owner.work();
    }
    if (this.#epoch > 0) await this.#exchange([], CLOSE);
  }

  async #exchange(wanted: readonly QueuePartition[], epoch: number): Promise<void> {
    const { ledger, oracle, memberId } = this.owner;
    for (const one of wanted) this.#held.set(one, this.#held.get(one) ?? new Map());
    const parts = Array.from(this.#held, ([partition, held]) => this.#part(partition, held, epoch));
    const sentMs = oracle.nowMs();
    const results = await this.#send(parts, wanted, epoch);
    const receivedMs = oracle.nowMs();
    for (const part of parts) {
      const { partition, leadership } = part;
      const isSame = oracle.leadership(this.host, partition).leader === leadership.leader;
      const exchange = {
        member: memberId,
        partition: partition.name,
        sentMs,
        receivedMs,
        leader: isSame ? leadership.leader : undefined,
        isDeposed: leadership.isDeposed,
      };
      for (const lock of part.held.values()) ledger.kept(lock, sentMs);
      const result = results(partition);
      if (part.acknowledgements.length > 0)
        this.#settle(part, exchange, result?.acknowledgeErrorCode);
      if (result !== undefined) this.#receive(part, exchange, result);
    }
    for (const { partition } of parts) {
      expectNoError(
        results(partition)?.errorCode ?? Errors.NONE,
        `ShareFetch of ${partition.name}`,
      );
    }
  }

  #part(partition: QueuePartition, held: Map<number, Lock>, epoch: number): Part {
    const acknowledgements = [...held.values()]
      .sort((one, other) => one.offset - other.offset)
      .flatMap((lock) => {
        const acknowledgeType = this.owner.chooseAcknowledgeType(lock);
        if (acknowledgeType === undefined || (acknowledgeType === 'renew' && epoch === CLOSE))
          return [];
        this.owner.ledger.sent(lock, acknowledgeType);
        return [[lock, acknowledgeType] as const];
      });
    const leadership = this.owner.oracle.leadership(this.host, partition);
    if (leadership.isDeposed) this.owner.ledger.counts['requests to a deposed leader'] += 1;
    return { partition, held, acknowledgements, leadership };
  }

  /** Sends the acknowledgements with either API. Resolves with the result of each partition. */
  async #send(parts: readonly Part[], wanted: readonly QueuePartition[], epoch: number) {
    const { memberId, platform, slot } = this.owner;
    const acknowledging = parts.filter(({ acknowledgements }) => acknowledgements.length > 0);
    const isRenewAck = acknowledging.some(({ acknowledgements }) =>
      acknowledgements.some(([, one]) => one === 'renew'),
    );
    const common = { groupId: SHARE_GROUP, memberId, shareSessionEpoch: epoch, isRenewAck };
    if (acknowledging.length > 0 && platform.random.below(3) === 0) {
      const body = { ...common, topics: topicsOf(acknowledging) };
      const { errorCode, responses } = await this.channel.request(ShareAcknowledge, 2, body);
      expectNoError(errorCode, 'ShareAcknowledge');
      return (partition: QueuePartition): Result | undefined => {
        const result = find(responses, partition);
        return result && { ...NOTHING_FETCHED, acknowledgeErrorCode: result.errorCode };
      };
    }
    const added = parts.filter(
      ({ partition }) => wanted.includes(partition) && !this.#fetching.includes(partition),
    );
    const listed = [...new Set([...acknowledging, ...added])];
    const forgotten = this.#fetching.filter((partition) => !wanted.includes(partition));
    this.#fetching = [...new Set([...wanted, ...acknowledging.map(({ partition }) => partition)])];
    const limit = (value: number): number => (isRenewAck ? 0 : value);
    const { errorCode, responses } = await this.channel.request(ShareFetch, 2, {
      ...common,
      maxWaitMs: limit(MAX_WAIT_MS),
      minBytes: limit(1),
      maxBytes: limit(50_000),
      maxRecords: limit(slot.maxRecords),
      batchSize: limit(slot.maxRecords),
      shareAcquireMode: slot.acquireMode,
      topics: topicsOf(listed),
      forgottenTopicsData: forgotten
        .filter((partition) => !this.#fetching.includes(partition))
        .map(({ topicId, index }) => ({ topicId, partitions: [index] })),
    });
    expectNoError(errorCode, 'ShareFetch');
    return (partition: QueuePartition): Result | undefined => find(responses, partition);
  }

  #settle(
    { held, acknowledgements }: Part,
    exchange: Exchange,
    errorCode: number | undefined,
  ): void {
    const { ledger } = this.owner;
    const what = `an acknowledgement for ${exchange.partition}`;
    if (errorCode === undefined) throw new Error(`${what} got no response`);
    // A new leader has not yet delivered the offsets that the previous one did.
    const isBeyond =
      errorCode === Errors.INVALID_REQUEST && this.#hasOtherLeader(acknowledgements, exchange);
    const isRefused = errorCode === Errors.INVALID_RECORD_STATE || isBeyond;
    if (!isRefused) expectNoError(errorCode, what);
    for (const [lock, acknowledgeType] of acknowledgements) {
      if (isRefused) ledger.rejected(lock, acknowledgeType);
      else ledger.confirmed(lock, acknowledgeType, exchange);
      if (isRefused || acknowledgeType !== 'renew') held.delete(lock.offset);
    }
  }

  #hasOtherLeader(acknowledgements: Part['acknowledgements'], { leader }: Exchange): boolean {
    return leader === undefined || acknowledgements.some(([{ grant }]) => grant.leader !== leader);
  }

  #receive({ held }: Part, exchange: Exchange, { records, acquiredRecords }: Result): void {
    const bytes = records ?? Buffer.alloc(0);
    const values = new Map(
      [...batchPositions(bytes)]
        .filter((at) => !isControl(bytes, at))
        .flatMap((at) => valuesOf(bytes, at))
        .map(({ offset, value }) => [offset, value]),
    );
    for (const { firstOffset, lastOffset, deliveryCount } of acquiredRecords) {
      for (let offset = firstOffset; offset <= lastOffset; offset += 1) {
        const value = values.get(offset);
        held.set(offset, this.owner.ledger.delivered(exchange, offset, deliveryCount, value));
      }
    }
  }
}

type Result = Pick<Fetched, 'errorCode' | 'acknowledgeErrorCode' | 'records' | 'acquiredRecords'>;
const NOTHING_FETCHED = { errorCode: Errors.NONE, records: null, acquiredRecords: [] };

const find = <One extends { readonly partitionIndex: number }>(
  topics: readonly { readonly topicId: Uuid; readonly partitions: readonly One[] }[],
  { topicId, index }: QueuePartition,
): One | undefined =>
  topics
    .flatMap((topic) => (topic.topicId === topicId ? [...topic.partitions] : []))
    .find(({ partitionIndex }) => partitionIndex === index);

const topicsOf = (parts: readonly Part[]) =>
  [...new Set(parts.map(({ partition }) => partition.topicId))].map((topicId) => ({
    topicId,
    partitions: parts
      .filter(({ partition }) => partition.topicId === topicId)
      .map(({ partition, acknowledgements }) => ({
        partitionIndex: partition.index,
        acknowledgementBatches: batchesOf(acknowledgements),
      })),
  }));

/**
 * Each run of offsets is one batch, which has a single type if all its acknowledgements are the
 * same.
 */
function batchesOf(acknowledgements: Part['acknowledgements']) {
  const runs: { first: number; types: number[] }[] = [];
  for (const [{ offset }, acknowledgeType] of acknowledgements) {
    const [run, type] = [runs.at(-1), ACKNOWLEDGE_TYPES.indexOf(acknowledgeType)];
    if (run !== undefined && run.first + run.types.length === offset) run.types.push(type);
    else runs.push({ first: offset, types: [type] });
  }
  return runs.map(({ first, types }) => ({
    firstOffset: BigInt(first),
    lastOffset: BigInt(first + types.length - 1),
    acknowledgeTypes: new Set(types).size === 1 ? types.slice(0, 1) : types,
  }));
}
