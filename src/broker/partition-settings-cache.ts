/** The settings of the partitions of each topic on this node. */
import type { Overrides } from '../metadata/image/config-resources';
import { MetadataImage } from '../metadata/image/image';
import { type PartitionSettings, partitionSettings } from '../replication/partition/settings';
import type { Settings } from '../settings/settings';
import { TopicSettings } from '../settings/topic-settings';

interface Entry {
  readonly broker: Overrides;
  readonly cluster: Overrides;
  readonly of: PartitionSettings;
}

export class PartitionSettingsCache {
  /** By the topic's own settings. Most topics have none, and share one entry. */
  readonly #known = new WeakMap<Overrides, Entry>();

  constructor(private readonly settings: Settings) {}

  /** Without an image, only the properties of the node apply. */
  get(topic: string, image: MetadataImage = MetadataImage.empty): PartitionSettings {
    const own = image.configOf({ type: 'topic', name: topic });
    const broker = image.configOf({ type: 'broker', name: String(this.settings.nodeId) });
    const cluster = image.configOf({ type: 'broker', name: '' });
    const known = this.#known.get(own);
    if (known?.broker === broker && known.cluster === cluster) return known.of;
    const topicSettings = new TopicSettings({
      topic: own,
      broker,
      cluster,
      static: this.settings.propertiesAndOldDefaults,
    });
    const of = partitionSettings(topicSettings);
    this.#known.set(own, { broker, cluster, of });
    return of;
  }
}
