/** `kafka-storage`. It does the same as `ottla storage`. */
import { type BootstrapFeatures, bootstrapLevels } from '../../broker/format/bootstrap-features';
import { newUuid, storageFormat, storageInfoOf } from '../commands/storage';
import { FAILED } from '../output';
import { type Arguments, flag, text, UsageError } from './arguments';
import type { Tool } from './tool';

export const STORAGE: Tool = {
  summary: 'the commands are format, info and random-uuid',
  isArgparse: true,
  options: {
    config: text('the server.properties file of the node', 'c'),
    'cluster-id': text('the id of the cluster', 't'),
    'add-scram': text('a user: SCRAM-SHA-256=[name=alice,password=secret]; can be repeated', 'S'),
    'ignore-formatted': flag('skip folders that are already formatted', 'g'),
    'release-version': text('use the features of this Kafka release', 'r'),
    feature: text('the level of a feature, name=level; can be repeated', 'f'),
    standalone: flag('start a new quorum with this controller only', 's'),
    'initial-controllers': text(
      'the controllers of a new quorum: id@host:port:directory-id,…',
      'I',
    ),
    'no-initial-controllers': flag('this controller joins an existing quorum later', 'N'),
  },
  async run(args, { print }) {
    const [command = '', surplus] = args.words;
    // The word is not shown, because it can be a part of a password that lacks quotes.
    if (surplus !== undefined) throw new UsageError('a word belongs to no option');
    if (command === 'info') {
      const { lines, hasProblems } = storageInfoOf(args.required('config'));
      await print(...lines);
      return hasProblems ? FAILED : 0;
    }
    if (command === 'format') await print(...(await format(args)));
    else if (command === 'random-uuid') await print(newUuid());
    else throw new UsageError(`ottla supports format, info and random-uuid, not '${command}'`);
    return 0;
  },
};

async function format(args: Arguments): Promise<readonly string[]> {
  const { lines, formatted, features } = await storageFormat({
    config: args.required('config'),
    'cluster-id': args.required('cluster-id'),
    'add-scram': args.all('add-scram'),
    'ignore-formatted': args.has('ignore-formatted'),
    'release-version': args.text('release-version'),
    feature: args.all('feature'),
    standalone: args.has('standalone'),
    'initial-controllers': args.text('initial-controllers'),
    'no-initial-controllers': args.has('no-initial-controllers'),
  });
  return formatted.length === 0 ? lines : [bootstrapLine(features), ...lines];
}

/** Kafka also prints the keys of SCRAM users here. They do not belong in the log of a container. */
function bootstrapLine(features: BootstrapFeatures): string {
  const records = bootstrapLevels(features).map(
    ([name, level]) =>
      `ApiMessageAndVersion(FeatureLevelRecord(name='${name}', ` +
      `featureLevel=${level}) at version 0)`,
  );
  return (
    `Bootstrap metadata: BootstrapMetadata(records=[${records.join(', ')}], ` +
    `metadataVersionLevel=${features.metadataVersion.level}, source=format command)`
  );
}
