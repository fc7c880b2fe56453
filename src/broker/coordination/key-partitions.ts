/** The partition of an internal topic that coordinates a group or a transactional id. */
import type { Uuid } from '../../base/ids';
import { javaHash } from '../../base/java-hash-map';
import type { MetadataImage } from '../../metadata/image/image';

/**
 * Keeps the partition count that the topic had when this node first saw it. With a new count, keys
 * would move to partitions without their records. As in Kafka, added partitions are used after the
 * next restart.
 */
export class KeyPartitions {
  readonly #topic: string;
  readonly #image: () => MetadataImage;
  #lastImage: MetadataImage | undefined;
  #known: { readonly topicId: Uuid; readonly count: number } | undefined;

  constructor(topic: string, image: () => MetadataImage) {
    this.#topic = topic;
    this.#image = image;
  }

  /** Call this for each image, so that all nodes see the same count first. */
  onMetadataUpdate(image: MetadataImage): void {
    if (image === this.#lastImage) return;
    this.#lastImage = image;
    const topic = image.topicByName(this.#topic);
    if (topic === undefined) this.#known = undefined;
    else if (this.#known?.topicId !== topic.id) {
      this.#known = { topicId: topic.id, count: topic.partitions.length };
    }
  }

  /** Undefined if the topic does not exist. */
  of(key: string): number | undefined {
    this.onMetadataUpdate(this.#image());
    return this.#known && partitionFor(key, this.#known.count);
  }
}

/** The absolute value of the key's hash in Java, modulo the number of partitions. */
export function partitionFor(key: string, partitionCount: number): number {
  const hash = javaHash(key);
  // In Kafka the absolute value of the smallest integer is 0.
  return (hash === -0x8000_0000 ? 0 : Math.abs(hash)) % partitionCount;
}
