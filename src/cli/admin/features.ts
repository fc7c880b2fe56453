/**
 * `ottla features`: shows and raises the feature levels of a cluster (KIP-584). This enables what
 * an older data directory lacks, for example share groups.
 */
import { checkResult } from '../../tools/admin/cluster-client';
import { describeFeatures, updateFeatures } from '../../tools/admin/features';
import { parseInteger, parseSettingPairs } from '../shared/values';
import { type AdminCommand, formatTable } from './command';

/** A level is an int16 in the protocol. */
const MAX_LEVEL = 2 ** 15 - 1;

const list: AdminCommand<unknown> = {
  usage: 'list',
  describe: 'list the features and their levels; 0 means disabled',
  async run(_args, { client, print }) {
    const { features } = await client.retry(() => describeFeatures(client));
    const rows = features.map(({ feature, level, maxLevel }) => ({ feature, level, maxLevel }));
    await print(rows, formatTable(rows, ['feature', 'level', 'maxLevel']));
  },
};

const upgrade: AdminCommand<{ levels: string[] }> = {
  usage: 'upgrade <levels..>',
  describe: 'raise the levels of features: share.version=2',
  async run(args, { client, print }) {
    const requestedLevels = new Map<string, number>();
    for (const [feature, text] of parseSettingPairs(args.levels, 'features upgrade')) {
      requestedLevels.set(feature, parseInteger(feature, text, MAX_LEVEL));
    }

    const { features: oldFeatures } = await client.retry(() => describeFeatures(client));
    const results = await client.retry(() => updateFeatures(client, requestedLevels));
    for (const result of results) checkResult(result, `feature ${result.feature}`);

    // ottla accepts some requests for a lower level without applying them, so the old level stays.
    const levels = new Map(requestedLevels);
    for (const { feature, level: oldLevel } of oldFeatures) {
      const requestedLevel = requestedLevels.get(feature);
      if (requestedLevel !== undefined) levels.set(feature, Math.max(requestedLevel, oldLevel));
    }
    const lines = [...levels].map(([name, level]) => `${name} has level ${level}.`);
    await print(Object.fromEntries(levels), lines.join('\n'));
  },
};

export const FEATURES = { list, upgrade };
