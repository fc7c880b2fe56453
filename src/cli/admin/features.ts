/** `ottla features`: enables what an older data directory lacks, for example share groups. */
import { checked } from '../../tools/admin/cluster-client';
import { describeFeatures, updateFeatures } from '../../tools/admin/features';
import { parseInteger, settingsOf } from '../shared/values';
import { type AdminCommand, table } from './command';

const MAX_LEVEL = 2 ** 15 - 1;

const list: AdminCommand<object> = {
  usage: 'list',
  describe: 'list the features and their levels; 0 means disabled',
  async run(_args, { client, print }) {
    const { features } = await client.retry(() => describeFeatures(client));
    const rows = features.map(({ feature, level, maxLevel }) => ({ feature, level, maxLevel }));
    await print(rows, table(rows, ['feature', 'level', 'maxLevel']));
  },
};

const upgrade: AdminCommand<{ levels: string[] }> = {
  usage: 'upgrade <levels..>',
  describe: 'raise the levels of features: share.version=2',
  async run(args, { client, print }) {
    const given = [...settingsOf(args.levels, 'features upgrade')];
    const levels = new Map(
      given.map(([name, text]) => [name, parseInteger(name, text, MAX_LEVEL)]),
    );
    const before = await client.retry(() => describeFeatures(client));
    const results = await client.retry(() => updateFeatures(client, levels));
    for (const result of results) checked(result, `feature ${result.feature}`);
    // ottla accepts an upgrade to some lower levels, and keeps the higher one.
    for (const { feature, level } of before.features) {
      if (level > (levels.get(feature) ?? level)) levels.set(feature, level);
    }
    const lines = [...levels].map(([name, level]) => `${name} has level ${level}.`);
    await print(Object.fromEntries(levels), lines.join('\n'));
  },
};

export const FEATURES = { list, upgrade };
