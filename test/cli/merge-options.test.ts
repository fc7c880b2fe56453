import { parseArgs } from 'node:util';
import { BROKER_FLAGS, parseFlags } from '../../src/cli/exec/flags';
import { inheritOptions } from '../../src/cli/exec/merge';
import { planTopics } from '../../src/testing/embed/plan-topics';
import type { BrokerOptions } from '../../src/testing/options/types';
import { collectSettings, parseUsers } from '../../src/testing/options/values';

function inherit(suiteOptions: BrokerOptions, commandLine: string): BrokerOptions {
  const { values } = parseArgs({ args: commandLine.split(' '), options: BROKER_FLAGS });
  return inheritOptions(suiteOptions, parseFlags(values));
}

test.each<[BrokerOptions, string, object]>([
  [
    { settings: { 'num.partitions': 2, 'compression.type': 'lz4' } },
    '--set num.partitions=3',
    { 'num.partitions': '3', 'compression.type': 'lz4' },
  ],
  [{ strict: false }, '--strict', { 'ottla.strict': 'true' }],
  [{ settings: { 'ottla.strict': false } }, '--strict', { 'ottla.strict': 'true' }],
  [{ strict: true }, '--set ottla.strict=false', { 'ottla.strict': 'false' }],
  [{ settings: { 'broker.id': 5 } }, '--node-id 7', { 'node.id': '7' }],
  [{ groups: ['billing'] }, '--groups mailer', { 'ottla.idle.groups': 'mailer' }],
  [{ nodeId: 5 }, '--set broker.id=7', { 'broker.id': '7' }],
  [{ groups: ['billing'] }, '--groups=', { 'ottla.idle.groups': '' }],
  [{}, '--registry-port 8081', { 'ottla.registry.port': '0' }],
  [{}, '--set ottla.http.port=8080', { 'ottla.http.port': '0' }],
  [{ httpPort: 8000 }, '--http-port 8080', { 'ottla.http.port': '8000' }],
])('a suite with %j under exec %s gets the settings %j', (suiteOptions, commandLine, settings) => {
  expect(Object.fromEntries(collectSettings(inherit(suiteOptions, commandLine)))).toEqual(settings);
});

test('a topic keeps what the command line does not say about it', () => {
  const settings = { 'cleanup.policy': 'compact' };
  const suiteOptions = { topics: [{ topic: 'prices', partitions: 2, settings }, 'orders:4'] };
  expect(planTopics(inherit(suiteOptions, '--topics prices:3,orders,dead').topics)).toMatchObject([
    { topic: 'prices', partitions: 3, settings },
    { topic: 'orders', partitions: 4 },
    { topic: 'dead' },
  ]);
});

test('the users of the command line come first, and keep a password unless it has another', () => {
  const { users } = inherit({ users: { alice: 'a=1,2', bob: 'b' } }, '--users carol,alice,bob=new');
  expect([...parseUsers(users)]).toEqual([
    ['carol', undefined],
    ['alice', 'a=1,2'],
    ['bob', 'new'],
  ]);
});

test('the rest of a password with a comma does not become a user', () => {
  expect(() => inherit({}, '--users alice=a,b')).toThrow('--users-file');
});

test('the command line replaces the ACLs, but adds to the exported variables', () => {
  const suiteOptions = { acls: ['billing all topic *'], export: ['FIRST'] };
  const execOptions = { acls: ['billing read topic orders'], export: ['SECOND'] };
  expect(inheritOptions(suiteOptions, execOptions)).toMatchObject({
    acls: execOptions.acls,
    export: ['FIRST', 'SECOND'],
  });
});

test('ports and output files stay with the broker of exec', () => {
  const commandLine =
    '--nodes 3 --port 9092 --data-dir a --client-files b --log-file c --log-level debug';
  expect(inherit({}, commandLine)).toEqual({ nodes: 3, settings: {} });
});

test.each(['--file compose.yml', '--env', '--set listeners=PLAINTEXT://:9092'])(
  'the ports of %s become free ones, unless the suite has its own',
  (commandLine) => {
    expect(inherit({}, commandLine).port).toBe(0);
    expect(inherit({ port: 19_092 }, commandLine).port).toBe(19_092);
  },
);
