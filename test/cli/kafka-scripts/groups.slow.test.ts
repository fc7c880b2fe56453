/** What the tools for groups change, and what they must leave alone. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startBroker } from '../../../src';
import { fetchNumericOffsets } from '../../../src/tools/admin/group-offsets';
import { listGroups } from '../../../src/tools/admin/groups';
import { listTopics } from '../../../src/tools/admin/topics';
import { GroupClient, LONG_SESSIONS, records } from '../../tools/console/groups-support';
import { cleanups, Running, run } from './running';

jest.setTimeout(120_000);

let broker: Awaited<ReturnType<typeof startBroker>>;
let members: GroupClient;
beforeAll(async () => {
  broker = await startBroker({ topics: ['jobs', 'mixed'], settings: LONG_SESSIONS });
  members = new GroupClient(broker);
  await broker.produce('jobs', records(3));
});
afterAll(async () => {
  members.client.close();
  await broker.stop();
});

const line = (name: string, options: string) =>
  `kafka-${name} --bootstrap-server ${broker.bootstrapServers} ${options}`;
const tool = (name: string, options: string) => run(line(name, options));

async function offsetsOf(group: string, type: 'consumer' | 'share' | 'streams') {
  const offsets = await fetchNumericOffsets(members.client, { group, type });
  return Object.fromEntries(Array.from(offsets, ([name, { offset }]) => [name, offset]));
}

/** Each creates a group without members that is at offset 1 of `jobs`. */
const CREATE = {
  consumer: (group: string) => members.commit(group, 'jobs', 1),
  share: (group: string) =>
    tool('share-groups', `--reset-offsets --group ${group} --topic jobs --to-offset 1 --execute`),
  async streams(group: string) {
    await members.stream(group, 'jobs');
    await members.stream(group, 'jobs', { memberEpoch: -1 });
    await members.commit(group, 'jobs', 1);
  },
};

test.each([
  ['consumer', '--topic jobs', 0],
  ['share', '--topic jobs', 1],
  ['streams', '--input-topic jobs', 1],
] as const)(
  'kafka-%s-groups --reset-offsets commits nothing without --execute',
  async (kind, topic, exitCodeWithoutMode) => {
    const group = `reset-${kind}`;
    await CREATE[kind](group);
    const reset = (mode: string) =>
      tool(`${kind}-groups`, `--reset-offsets --group ${group} ${topic} --to-latest${mode}`);
    expect((await reset('')).exitCode).toBe(exitCodeWithoutMode);
    expect((await reset(' --dry-run')).stdout).toMatch(/ jobs +0 +3 *\n$/);
    expect((await reset(' --dry-run --export')).stdout).toBe('jobs,0,3\n\n');
    expect(await offsetsOf(group, kind)).toEqual({ 'jobs-0': 1 });
    await reset(' --execute');
    expect(await offsetsOf(group, kind)).toEqual({ 'jobs-0': 3 });
  },
);

test.each([
  ['share', 'is not a share group'],
  ['streams', "The streams group 'consumers' does not exist"],
] as const)('kafka-%s-groups lists and deletes no group of another kind', async (kind, reason) => {
  await CREATE.consumer('consumers');
  await CREATE[kind](kind);
  expect((await tool(`${kind}-groups`, '--list')).stdout.split('\n')).not.toContain('consumers');
  const { stdout } = await tool(`${kind}-groups`, `--delete --group consumers --group ${kind}`);
  expect(stdout).toContain(reason);
  const left = (await listGroups(members.client)).map(({ group }) => group);
  expect(left.filter((group) => ['consumers', kind].includes(group))).toEqual(['consumers']);
});

test('kafka-streams-groups resets only inputs, and spares the topics of a running group', async () => {
  const topics = async () =>
    (await listTopics(members.client)).filter(({ topic }) => topic.startsWith('app-'));
  await CREATE.streams('app');
  await members.commit('app', 'app-repartition', 7);
  const reset = '--reset-offsets --group app --all-input-topics --to-earliest';
  await tool('streams-groups', `${reset} --execute`);
  expect(await offsetsOf('app', 'streams')).toEqual({ 'jobs-0': 0, 'app-repartition-0': 7 });
  const preview = await tool('streams-groups', `${reset} --dry-run --delete-all-internal-topics`);
  expect(preview.exitCode).toBe(1);
  await members.stream('app', 'jobs');
  await tool('streams-groups', `${reset} --execute --delete-all-internal-topics`);
  await tool('streams-groups', '--delete --group app --delete-all-internal-topics');
  expect(await topics()).toHaveLength(2);
  await members.stream('app', 'jobs', { memberEpoch: -1 });
  await tool('streams-groups', '--delete --group app --delete-all-internal-topics');
  expect(await topics()).toEqual([]);
});

describe('kafka-console-share-consumer', () => {
  const SHOWN = '--formatter-property print.delivery=true --formatter-property print.offset=true';

  test('locks only what it prints, and accepts that unless it is told to release it', async () => {
    await CREATE.share('workers');
    const consume = async (options: string) =>
      (await tool('console-share-consumer', `--topic jobs --group workers ${SHOWN} ${options}`))
        .stdout;
    expect(await consume('--max-messages 1 --release')).toBe('Offset:1\tDelivery:1\tx\n');
    expect(await consume('--max-messages 1')).toBe('Offset:1\tDelivery:2\tx\n');
    const last = new Running(
      line('console-share-consumer', `--topic jobs --group workers ${SHOWN}`),
    );
    await last.until(/Offset/);
    expect(await last.stop()).toMatchObject({ exitCode: 143, stdout: 'Offset:2\tDelivery:1\tx\n' });
    expect(await offsetsOf('workers', 'share')).toEqual({ 'jobs-0': 3 });
    expect((await tool('share-groups', '--list --state empty')).stdout).toMatch(/^workers /m);
  });

  test('accepts no message that it cannot print, and rejects it on request', async () => {
    await members.configure('numbers', { 'share.auto.offset.reset': 'earliest' });
    await broker.produce('mixed', [{ value: '\0\x01' }, { value: 'bad' }, { value: '\0\x02' }]);
    const options = '--topic mixed --group numbers --value-deserializer ShortDeserializer';
    expect(await tool('console-share-consumer', options)).toMatchObject({
      exitCode: 1,
      stdout: '1\n',
    });
    expect(await offsetsOf('numbers', 'share')).toEqual({ 'mixed-0': 1 });
    const rejecting = `${options} --reject-message-on-error --max-messages 2`;
    expect((await tool('console-share-consumer', rejecting)).stdout).toBe('2\n');
    expect(await offsetsOf('numbers', 'share')).toEqual({ 'mixed-0': 3 });
  });
});

test('kafka-features accepts the upgrades of scripts for Kafka 4.1, and changes nothing', async () => {
  const levels = async () =>
    (await tool('features', 'describe')).stdout.match(/FinalizedVersionLevel: \S+/g);
  const before = await levels();
  expect(before).toHaveLength(7);
  expect(await tool('features', 'upgrade --feature share.version=1')).toEqual({
    exitCode: 0,
    stdout: 'share.version was upgraded to 1.\n',
    stderr: 'share.version stays at 2.\n',
  });
  const others = 'upgrade --feature streams.version=1 --feature group.version=1 --metadata 4.1';
  expect((await tool('features', others)).exitCode).toBe(0);
  expect((await tool('features', 'disable --feature share.version --dry-run')).exitCode).toBe(0);
  expect(await tool('features', 'upgrade --feature share.version=3')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringMatching(/^Could not upgrade share.version to 3. .*versions 0-2\n$/),
  });
  expect(await levels()).toEqual(before);
});

test.each([
  ['features', 'upgrade --feature share.version=2 --unsafe', 'upgrade has no option --unsafe'],
  ['features', 'feature-dependencies --feature a=1', "not 'feature-dependencies'"],
  ['share-groups', '--reset-offsets --group g --topic t --shift-by 1 --execute', 'shift-by is not'],
  ['streams-groups', '--describe --group g --topology', 'does not support the option --topology'],
  ['console-share-consumer', '--topic t --from-beginning', 'from-beginning is not'],
  [
    'console-share-consumer',
    '--topic t --command-property auto.offset.reset=earliest',
    'share.auto',
  ],
])('kafka-%s rejects %s', async (name, options, message) => {
  expect(await tool(name, options)).toEqual({
    exitCode: 1,
    stdout: '',
    stderr: expect.stringContaining(message),
  });
});

test('kafka-consumer-groups --describe prints a huge offset and its lag exactly', async () => {
  await members.commit('huge', 'jobs', 2 ** 62);
  const { stdout } = await tool('consumer-groups', '--describe --group huge');
  expect(stdout).toMatch(/ 4611686018427387904 +3 +-4611686018427387901 /);
});

test('a reset from a file reports a negative partition', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-groups-'));
  cleanups.push(() => rmSync(dir, { recursive: true }));
  const file = join(dir, 'offsets.csv');
  writeFileSync(file, 'jobs,-1,0\n');
  const { stdout } = await tool('consumer-groups', `--reset-offsets --group g --from-file ${file}`);
  expect(stdout).toContain('The partitions "jobs--1" do not exist');
});
