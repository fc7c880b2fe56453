/**
 * The metadata state of the active controller. It includes records that are appended but not
 * committed. It is built from the committed image when the controller becomes active.
 */
import type { NodeId, Offset } from '../base/ids';
import { InvariantError, invariant } from '../base/invariant';
import type { MonotonicMs } from '../base/times';
import type { MetadataImage } from '../metadata/image/image';
import { ImageBuilder } from '../metadata/image/image-builder';
import type { MetadataRecord } from '../metadata/records/metadata-record';
import { AppendRejected, type State } from '../state-machine/machine';
import { PartitionIndexes } from './partition-indexes';

/** The committed state when the controller becomes active. */
export interface CommittedState {
  readonly image: MetadataImage;
  /** Whether the log ends inside a metadata transaction. */
  readonly hasOpenTransaction: boolean;
  /** The offset of each broker's registration record. */
  readonly registrationOffsets: ReadonlyMap<NodeId, Offset>;
  /** The previous controller, and when this node last heard from it; missing if it did not. */
  readonly previousController?: { readonly nodeId: NodeId; readonly atMs: MonotonicMs } | undefined;
}

export class ControllerState implements State<MetadataRecord> {
  private current: MetadataImage;
  private builder: ImageBuilder | undefined;
  private index: PartitionIndexes;
  private readonly registrations: Map<NodeId, Offset>;
  /** The state before the open transaction. */
  private transaction: { readonly image: MetadataImage } | undefined;
  private lastOffset: Offset;

  constructor(committed: CommittedState) {
    this.current = committed.image;
    this.index = new PartitionIndexes(committed.image);
    this.registrations = new Map(committed.registrationOffsets);
    this.transaction = committed.hasOpenTransaction ? { image: committed.image } : undefined;
    this.lastOffset = committed.image.offset;
  }

  /** The metadata image with all appended records. */
  get image(): MetadataImage {
    this.settle();
    return this.current;
  }

  get indexes(): PartitionIndexes {
    this.settle();
    return this.index;
  }

  get hasOpenTransaction(): boolean {
    return this.transaction !== undefined;
  }

  /** The offset of the broker's registration record. */
  registrationOffset(broker: NodeId): Offset | undefined {
    return this.registrations.get(broker);
  }

  /**
   * Applies the records to a copy of the image. Once a record that cannot be replayed is in the
   * metadata log, no node can start any more.
   */
  check(records: readonly MetadataRecord[]): void {
    // Only a new controller aborts a transaction. Its other records apply to an older image.
    if (this.hasOpenTransaction) return;
    const builder = new ImageBuilder(this.image);
    try {
      for (const record of records) {
        if (!record.type.endsWith('TransactionRecord')) builder.apply(record);
      }
    } catch (error) {
      throw error instanceof InvariantError ? new AppendRejected('invalid', error.message) : error;
    }
  }

  replay(record: MetadataRecord, at: { readonly offset: Offset }): void {
    this.lastOffset = at.offset;
    switch (record.type) {
      case 'BeginTransactionRecord':
        invariant(
          this.transaction === undefined,
          'a metadata transaction starts inside another one',
        );
        this.transaction = { image: this.image };
        return;
      case 'EndTransactionRecord':
        invariant(this.transaction !== undefined, 'there is no open metadata transaction to end');
        this.transaction = undefined;
        return;
      case 'AbortTransactionRecord':
        this.abort();
        return;
      case 'RegisterBrokerRecord':
        this.registrations.set(record.value.brokerId, at.offset);
        break;
      case 'UnregisterBrokerRecord':
        this.registrations.delete(record.value.brokerId);
        break;
      default:
    }
    this.builder ??= new ImageBuilder(this.current);
    this.builder.apply(record);
  }

  /** The metadata log has no transactions of producers. */
  replayMarker(): never {
    invariant(false, 'the metadata log contains a transaction marker');
  }

  private settle(): void {
    if (this.builder === undefined) return;
    const { epoch, timestampMs } = this.current.provenance;
    const { image, delta } = this.builder.build({ offset: this.lastOffset, epoch, timestampMs });
    this.builder = undefined;
    this.current = image;
    this.index.apply(delta);
  }

  private abort(): void {
    invariant(this.transaction !== undefined, 'there is no open metadata transaction to abort');
    this.settle();
    const { image } = this.transaction;
    this.transaction = undefined;
    if (image === this.current) return;
    this.current = image;
    this.index = new PartitionIndexes(image);
  }
}
