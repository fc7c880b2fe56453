import { parseArgs } from 'node:util';
import { BROKER_FLAGS, parseFlags } from '../../src/cli/exec/flags';
import { inheritOptions } from '../../src/cli/exec/merge';
import { planTopics } from '../../src/testing/embed/topics';
import type { BrokerOptions } from '../../src/testing/options/types';
import { collectSettings, parseUsers } from '../../src/testing/options/values';

function inherit(ofSuite: BrokerOptions, commandLine: string): BrokerOptions {
  const { values } = parseArgs({ args: commandLine.split(' '), options: BROKER_FLAGS });
  return inheritOptions(ofSuite, parseFlags(values));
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
  [{ groups: ['billing'] }, '--groups=', { 'ottla.idle.groups': '' }],
  [{}, '--registry-port 8081', { 'ottla.registry.port': '0' }],
  [{}, '--set ottla.http.port=8080', { 'ottla.http.port': '0' }],
  [{ httpPort: 8000 }, '--http-port 8080', { 'ottla.http.port': '8000' }],
])('a suite with %j under exec %s gets the settings %j', (ofSuite, commandLine, settings) => {
  expect(Object.fromEntries(collectSettings(inherit(ofSuite, commandLine)))).toEqual(settings);
});

test('a topic keeps what the command line does not say about it', () => {
  const settings = { 'cleanup.policy': 'compact' };
  const ofSuite = { topics: [{ topic: 'prices', partitions: 2, settings }, 'orders:4'] };
  expect(planTopics(inherit(ofSuite, '--topics prices:3,orders,dead').topics)).toMatchObject([
    { topic: 'prices', partitions: 3, settings },
    { topic: 'orders', partitions: 4 },
    { topic: 'dead' },
  ]);
});

test('a user keeps a password unless the command line has another', () => {
  const { users } = inherit({ users: { alice: 'a=1,2', bob: 'b' } }, '--users alice,bob=new,carol');
  expect([...parseUsers(users)]).toEqual([
    ['alice', 'a=1,2'],
    ['bob', 'new'],
    ['carol', undefined],
  ]);
});

test('the command line replaces the ACLs, but adds to the exported variables', () => {
  const ofSuite = { acls: ['billing all topic *'], export: ['FIRST'] };
  const ofExec = { acls: ['billing read topic orders'], export: ['SECOND'] };
  expect(inheritOptions(ofSuite, ofExec)).toMatchObject({
    acls: ofExec.acls,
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
