/** The rows for the tools of share groups and streams groups, and for `kafka-features`. */
import { GroupClient, LONG_SESSIONS } from '../../../test/tools/console/groups-support';
import type { LocalCluster } from '../../support/local-cluster';
import { exitsLate, fails, given, type Scenario } from './compare';
import { AFTER_INACTIVE, ERROR, STILL_SUBSCRIBED, WARNING } from './groups';

const LONG = 'a-name-that-is-longer-than-its-column';
const WHO = ['apache', 'little'];

const F = 'kafka-features $B';
const DESCRIBE_FEATURES = { line: `${F} describe`, varies: /Epoch: \d+/g };
const FEATURES = [
  DESCRIBE_FEATURES,
  `${F} upgrade --feature share.version=1 --feature streams.version=1 --feature group.version=1`,
  `${F} upgrade --release-version 4.2 --dry-run`,
  { line: `${F} upgrade --metadata 4.1`, varies: /(?<=flag is deprecated).+/g },
  fails(`${F} upgrade --feature share.version=3 --feature group.version=1`),
  fails(`${F} upgrade --feature share.version=0`),
  fails(`${F} downgrade --release-version 4.2 --dry-run`),
  fails(`${F} upgrade`),
  `${F} downgrade --feature share.version=1`,
  `${F} disable --feature streams.version`,
  { ...DESCRIBE_FEATURES, line: `${F} describe --node-id 1` },
  'kafka-features version-mapping --release-version 4.1',
];

const SHARE = 'kafka-share-groups $B';
const RESET_SHARE = `${SHARE} --reset-offsets --group $WHO`;
const CONSUME = 'kafka-console-share-consumer $B --topic jobs --group $WHO';
const SHOWN = '--formatter-property print.delivery=true --formatter-property print.offset=true';
const AS_NUMBERS = '--value-deserializer org.apache.kafka.common.serialization.ShortDeserializer';
const SHARE_GROUPS = [
  `${RESET_SHARE} --topic jobs --topic ${LONG}:1 --to-earliest --execute`,
  `${CONSUME} --max-messages 4 --release ${SHOWN}`,
  `${CONSUME} --max-messages 4 --property print.delivery=true`,
  `${SHARE} --describe --group $WHO --verbose`,
  ...['--to-offset 1', '--to-current', '--to-datetime 2999-01-31T12:00:00.000'].map((target) => ({
    line: `${RESET_SHARE} --topic jobs ${target} --dry-run`,
    varies: WARNING,
  })),
  `${RESET_SHARE} --all-topics --to-latest --dry-run --export`,
  `${RESET_SHARE} --from-file $DIR/jobs.csv --execute`,
  `${CONSUME} --max-messages 3 ${AS_NUMBERS} --reject-message-on-error`,
  `${SHARE} --describe --group $WHO`,
  `${RESET_SHARE} --topic missing --to-latest --execute`,
  {
    line: `${SHARE} --reset-offsets --group consumers --topic jobs --to-latest --execute`,
    varies: /(?<=is not a share group\. ).+/g,
  },
  fails(`${RESET_SHARE} --topic jobs --to-latest`),
  exitsLate(`${SHARE} --reset-offsets --group ${LONG} --topic jobs --to-latest --execute`),
  fails(`${CONSUME} --command-property auto.offset.reset=earliest`),
  ...['', '--state', '--state stable'].map((filter) => `${SHARE} --list ${filter}`),
  ...['--offsets', '--members', '--members --verbose', '--state', '--state --verbose'].map(
    (what) => `${SHARE} --describe --all-groups ${what}`,
  ),
  `${SHARE} --describe --group consumers`,
  `${SHARE} --delete-offsets --group $WHO --topic jobs --topic missing --topic ${LONG}`,
  `${SHARE} --delete-offsets --group ${LONG} --topic jobs`,
  `${SHARE} --describe --group $WHO`,
  `${SHARE} --delete --group $WHO --group consumers --group ${LONG}`,
];

const STREAMS = 'kafka-streams-groups $B';
const RESET_STREAMS = `${STREAMS} --reset-offsets --group $WHO-app`;
const STREAMS_GROUPS = [
  `${STREAMS} --list --state`,
  ...['--offsets', '--members', '--state'].flatMap((what) => [
    `${STREAMS} --describe --all-groups ${what}`,
    `${STREAMS} --describe --all-groups ${what} --verbose`,
  ]),
  fails(`${STREAMS} --describe --group missing`),
  `${RESET_STREAMS} --all-input-topics --shift-by 1 --execute`,
  `${RESET_STREAMS} --input-topic jobs --to-current --dry-run --export`,
  { line: `${RESET_STREAMS} --input-topic ${LONG} --to-latest --dry-run`, varies: ERROR },
  exitsLate(`${RESET_STREAMS} --input-topic jobs --to-latest`),
  {
    line: `${STREAMS} --reset-offsets --group running --all-input-topics --to-latest --execute`,
    varies: AFTER_INACTIVE,
  },
  {
    line: `${RESET_STREAMS} --from-file $DIR/jobs.csv --execute --delete-internal-topic missing`,
    varies: ERROR,
  },
  `${STREAMS} --delete-offsets --group $WHO-app --all-input-topics`,
  {
    line: `${STREAMS} --delete-offsets --group running --input-topic jobs`,
    varies: STILL_SUBSCRIBED,
  },
  {
    line:
      `${STREAMS} --delete --group $WHO-app --group running --group consumers ` +
      '--delete-all-internal-topics',
    varies: /(?<=IllegalArgumentException: ).+/g,
  },
  'kafka-topics $B --list',
];

/** One scenario, because each one starts Java. */
export const SHARE_AND_STREAMS: Scenario = {
  name: 'the tools for share groups, streams groups and features do what the originals do',
  isLong: true,
  settings: Object.fromEntries(Object.entries(LONG_SESSIONS).map(([name, ms]) => [name, `${ms}`])),
  files: { 'jobs.csv': 'jobs,0,1\n' },
  steps: [
    given('kafka-topics $B --create --topic jobs'),
    given(`kafka-topics $B --create --topic ${LONG} --partitions 2`),
    given('kafka-console-producer $B --topic jobs', 'a\nbb\nc\ndd\n'),
    createGroups,
    ...SHARE_GROUPS,
    ...STREAMS_GROUPS,
    ...FEATURES,
  ],
};

async function createGroups(cluster: LocalCluster): Promise<void> {
  using members = new GroupClient(cluster);
  await members.commit('consumers', 'jobs', 1);
  await members.borrow(LONG, LONG, 0);
  for (const group of [...WHO.map((who) => `${who}-app`), 'running']) {
    await members.stream(group, 'jobs');
    await members.stream(group, 'jobs', { memberEpoch: -1 });
    await members.commit(group, 'jobs', 1);
    await members.commit(group, `${group}-repartition`, 0);
  }
  await members.stream('running', 'jobs');
}
