/** `ottla features`: enables what an older data folder lacks, for example share groups. */
import { listFeatures, upgradeFeatures } from '../../admin/features';
import { settingsOf, wholeNumber } from '../commands/start-options';
import { type AdminCommand, table } from './command';

const MAX_LEVEL = 2 ** 15 - 1;

const list: AdminCommand<object> = {
  usage: 'list',
  describe: 'list the features and their levels; 0 means disabled',
  async run(_args, { client, print }) {
    const features = await client.retry(() => listFeatures(client));
    await print(features, table(features, ['feature', 'level', 'maxLevel']));
  },
};

const upgrade: AdminCommand<{ levels: string[] }> = {
  usage: 'upgrade <levels..>',
  describe: 'raise the levels of features: share.version=2',
  async run(args, { client, print }) {
    const given = [...settingsOf(args.levels, 'features upgrade')];
    const levels = new Map(given.map(([name, text]) => [name, wholeNumber(name, text, MAX_LEVEL)]));
    await client.retry(() => upgradeFeatures(client, levels));
    const lines = [...levels].map(([name, level]) => `${name} has level ${level}.`);
    await print(Object.fromEntries(levels), lines.join('\n'));
  },
};

export const FEATURES = { list, upgrade };
