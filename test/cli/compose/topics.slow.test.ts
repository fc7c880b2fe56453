import fs, { existsSync } from 'node:fs';
import { planClusters } from '../../../src/cli/start/sources';
import { nodePlatform } from '../../../src/platform/node';
import { releasePorts } from '../../../src/testing/embed/free-ports';
import { toTestOptions } from '../../../src/testing/embed/node-setup';
import type { BrokerOptions } from '../../../src/testing/options/types';
import { ComposeFiles, withKafka } from './files';

const place = new ComposeFiles();
afterAll(() => place.end());

const CREATE = 'kafka-topics --bootstrap-server kafka:9092 --create';

async function readWith(init: object) {
  const { clusters, notes } = await place.read(withKafka({}, { init }));
  const { topics } = clusters[0].nodes[0].plan;
  return {
    topics,
    notes,
    names: topics
      .map(({ topic, partitions }) => (partitions ? `${topic}:${partitions}` : topic))
      .join(' '),
  };
}

/** `%` stands for `$` in the shell. */
const readScript = (script: string) =>
  readWith({
    entrypoint: ['/bin/bash', '-ec'],
    command: [script.replace(/%(?![%:])/g, '$$$$').replaceAll('CREATE', CREATE)],
    environment: { TOPICS: 'a b', LIST: 'a,b' },
  });

test('a topic gets its partitions, replicas and settings', async () => {
  const options =
    '--if-not-exists --topic=a --partitions 3 --replication-factor 2 --config cleanup.policy=compact --config confluent.tier.enable=true';
  const expected = [
    {
      topic: 'a',
      partitions: 3,
      replicationFactor: 2,
      settings: { 'cleanup.policy': 'compact' },
      ifNotExists: true,
    },
  ];
  expect(
    (await readWith({ command: `/opt/kafka/bin/${CREATE.replace(' ', '.sh ')} ${options}` }))
      .topics,
  ).toEqual(expected);
  expect(
    (
      await readWith({
        command: 'rpk topic create a -p3 -r 2 -c cleanup.policy=compact -X brokers=kafka:9092',
      })
    ).topics,
  ).toEqual(expected);
});

test.each([
  ['sleep 5 && CREATE --topic a; CREATE --topic "b" || true', 'a b'],
  ['CREATE \\\n  --topic a > /dev/null 2>&1 # CREATE --topic b', 'a'],
  ['echo "CREATE --topic a"\ncat <<EOF\nCREATE --topic b\nEOF\nCREATE --topic c', 'c'],
  [
    'until kafka-topics --list; do sleep 1; done\nif ! kafka-topics --list | grep a; then CREATE --topic a; fi',
    'a',
  ],
  ['for t in %TOPICS c; do CREATE --topic %t-1; done', 'a-1 b-1 c-1'],
  ['for t in a b\ndo for u in x y; do CREATE --topic "%{t}.%u"; done; done', 'a.x a.y b.x b.y'],
  [
    'all=(\n a:2\n "b:3"\n)\nfor t in "%{all[@]}"; do CREATE --topic %{t%%:*} --partitions %{t#*:}; done',
    'a:2 b:3',
  ],
  ['for t in %{LIST//,/ }; do CREATE --topic %t --partitions %{N:-4}; done', 'a:4 b:4'],
  [
    'make() { local t=%1; shift; CREATE --topic "%t" "%@"; }\nmake a --partitions 2; make b',
    'a:2 b',
  ],
  ['unused() { CREATE --topic a; }; C="CREATE --topic"; JMX_PORT=1 timeout 5 %C b', 'b'],
  ['(sleep 9; CREATE --topic a --partitions 2) & CREATE --topic a --partitions 3', 'a:2'],
  ['for i in {0..1} %(seq 2 3); do CREATE --topic t%i; done', 't0 t1 t2 t3'],
  ['N=2; for i in `seq %N`; do CREATE --topic t%i; done', 't1 t2'],
  ['rpk --brokers kafka:9092 topic create a b', 'a b'],
  ['kafka-topics --describe --topic a || CREATE --topic a --partitions 2', 'a:2'],
  [
    'for t in a b; do if kafka-topics --list | grep -q "^%t%"; then continue; fi; CREATE --topic %t; done',
    'a b',
  ],
  ['for i in 1 2 3; do CREATE --topic a && break; sleep 1; done; CREATE --topic b', 'a b'],
  ['make() { (shift); CREATE --topic %1; }; make a b', 'a'],
  ['all=(a:2 b:3); for t in "%{all[@]%%:*}"; do CREATE --topic %t; done', 'a b'],
  ['while true; do CREATE --topic a && break; done', 'a'],
  ['until nc -z kafka 9092; do [ %N -gt 9 ] && exit 1; done; CREATE --topic a', 'a'],
  ['up() { if nc -z kafka 9092; then return; fi; sleep 9; }; up &&\n CREATE --topic a', 'a'],
  ['case %STAGE in prod) echo ;; *) sleep 1 ;; esac; cd /tmp; CREATE --topic a', 'a'],
  ['CREATE --topic a || true && CREATE --topic b; exit 0', 'a b'],
  ['cd /tmp || exit; CREATE --topic a || exit %?; CREATE --topic b', 'a b'],
  ['if ! nc -z kafka 9092; then exit -1; fi; CREATE --topic a', 'a'],
  ['make() { local t=%1; CREATE --topic %t; }; t=a; make %t.dlq; make %t', 'a.dlq a'],
  ["N=1; (N=2); sh -c 'N=3'; CREATE --topic a --partitions %N", 'a:1'],
  ['all=%(kafka-topics --list); echo "%all" | grep -qx a || CREATE --topic a', 'a'],
  ["CREATE --topic a | sed 's/^/ /' | tee log; let n++; kafka-configs --describe", 'a'],
])('%j creates %s', async (script, names) => {
  expect(await readScript(script)).toMatchObject({ names, notes: [] });
});

test.each([
  'CREATE --topic %(cat name)',
  'CREATE --topic a --partitions `nproc`',
  'CREATE --topic %UNSET',
  't=a:b; CREATE --topic %{t#:*}',
  'CREATE --topic a{1,2}',
  'for i in %(seq %UNSET); do CREATE --topic t%i; done',
  'for i in %(seq -w 10); do CREATE --topic t%i; done',
  'for i in {01..03}; do CREATE --topic t%i; done',
  'while read TOPICS; do CREATE --topic %TOPICS; done < list',
  'N=1; if [ -f big ]; then N=9; fi; CREATE --topic a --partitions %N',
  'N=1; [ -f big ] && N=9; CREATE --topic a --partitions %N',
  'N=1; ((N++)); CREATE --topic a --partitions %N',
  'N=1; let N=N*2; CREATE --topic a --partitions %N',
  'if output=%(CREATE \\\n --topic a 2>&1); then echo; fi',
  'echo "`rpk topic create a`"',
  'if echo %TOPICS | grep -q c; then CREATE --topic c; fi',
  'prod() { [ %STAGE = prod ] && return 0; return 1; }; prod || exit 0; CREATE --topic a',
  'cat list | xargs -n1 CREATE --topic',
  'CREATE --topic a --replica-assignment 1:2',
  'CREATE --topic "a',
  'if [ "%STAGE" = prod ]; then CREATE --topic a --partitions 12; else CREATE --topic a; fi',
  'if [ "%STAGE" = prod ]; then echo; elif grep -q b f; then CREATE --topic a; fi',
  'if [ %STAGE = prod ]; then CREATE --topic a --partitions 12; fi; CREATE --topic a',
  'if grep -q a wanted.txt; then CREATE --topic a; fi',
  'if echo %BIG | grep -q a; then CREATE --topic a --partitions 12; else CREATE --topic a; fi',
  'prod() { if [ %STAGE = prod ]; then return 0; fi; return 1; }; prod && CREATE --topic a',
  'if ! kafka-topics --list | grep a; then if [ %STAGE = a ]; then CREATE --topic a; fi; fi',
  'case %STAGE in prod|qa) CREATE --topic a ;; *) CREATE --topic b ;; esac',
  '[ %STAGE = prod ] && echo yes &&\n CREATE --topic a || CREATE --topic b',
  '[[ %A = 1 && %B = 2 ]] && { echo; CREATE --topic a; }',
  'test -f big && (echo; CREATE --topic a)',
  '((N > 1)) && for t in a b; do CREATE --topic %t; done',
  'prod() { [ %STAGE = prod ]; }; prod && CREATE --topic a',
  'make() { CREATE --topic %1; }; while [ -f big ]; do make a; done',
  '[ %STAGE = prod ] || exit 0; CREATE --topic a',
  'make() { if [ -f big ]; then return; fi; CREATE --topic a; }; make',
  'for t in a b; do [ %t = a ] && continue; CREATE --topic %t; done',
  'BIG=true; if %BIG; then echo; else CREATE --topic a; fi',
  'if found=%(curl -f flags/big); then CREATE --topic a; else CREATE --topic b; fi',
  'output=%(CREATE --topic a 2>&1)',
  'make() { local output="`rpk topic create a`"; }; make',
])('%j creates nothing, and a note says so', async (script) => {
  const { topics, notes } = await readScript(script);
  expect(topics).toEqual([]);
  expect(notes[0]).toMatch(/^service init: ottla does not understand .* Use --topics\.$/);
});

test('an unreadable script causes only a note', async () => {
  const path = place.file(`${CREATE} --topic a`, 'scripts/private.sh');
  // File permissions would not stop root.
  const { readFileSync } = fs;
  const spy = jest.spyOn(fs, 'readFileSync').mockImplementation((file, options) => {
    if (file === path) throw Object.assign(new Error('permission denied'), { code: 'EACCES' });
    return readFileSync(file, options);
  });
  const { notes } = await readWith({
    volumes: ['./scripts:/scripts'],
    command: ['sh', '-c', 'kafka-topics --list; /scripts/private.sh'],
  }).finally(() => spy.mockRestore());
  expect(notes).toEqual([expect.stringContaining('cannot read its script /scripts/private.sh')]);
});

test('a script is read up to its first syntax error, and a note reports the rest', async () => {
  const { names, notes } = await readScript('CREATE --topic a\n&& CREATE --topic b');
  expect(names).toBe('a');
  expect(notes).toEqual([
    expect.stringContaining('does not understand the command with --topic b'),
  ]);
});

test.each([
  ['an arithmetic expression', `echo %((${'1+'.repeat(50_000)}1))`],
  ['function definitions', `${'f() '.repeat(50_000)}{ :; }`],
  ['process substitutions', `cat ${'<(cat '.repeat(100)}a${')'.repeat(100)}`],
])('extreme nesting of %s causes a note', async (_name, script) => {
  const { notes } = await readWith({
    image: 'apache/kafka',
    entrypoint: ['/bin/bash', '-c'],
    command: [script.replace('%', '$$$$')],
  });
  expect(notes).toEqual([expect.stringContaining('does not understand a part of its command')]);
});

test('a mounted script is read, but not run', async () => {
  place.file(
    `#!/bin/sh\r\ntouch ${place.path('ran')}\r\n${CREATE} --topic $1\r\n`,
    'scripts/init.sh',
  );
  const volumes = ['./scripts:/scripts'];
  expect((await readWith({ volumes, command: '/scripts/init.sh a' })).names).toBe('a');
  expect(
    (await readWith({ volumes, command: 'bash init.sh b', working_dir: '/scripts' })).names,
  ).toBe('b');
  expect(existsSync(place.path('ran'))).toBe(false);
});

test.each([
  ['cd /scripts && ./topics.sh', 'cannot read its script ./topics.sh,'],
  ['cd /scripts; sh topics.sh', 'cannot read its script topics.sh,'],
  ['/scripts/absent.sh', 'cannot read its script /scripts/absent.sh,'],
  ['. /built-in/run.sh', 'cannot read its script /built-in/run.sh,'],
  ['for f in /scripts/*.sh; do $$f; done', 'cannot read its script /scripts/*.sh,'],
  ['cat /scripts/topics.sh | bash', 'does not run its bash.'],
  ['python3 /scripts/topics.py', 'does not run its python3.'],
  ['rpk topic add-partitions a -n 3', 'does not run its rpk topic add-partitions.'],
  ['rpk acl user create bob -p secret', 'does not run its rpk acl user create.'],
  ["sed -i 's/=1/=3/' server.properties", 'does not run its sed.'],
  ['eval "$$SETUP"', 'does not run its eval.'],
  ['$$(cat setup)', 'does not understand a part of its command.'],
  ['again() { again; again; }; again', 'does not run its again.'],
  ['echo num.partitions=3 >> config/server.properties', 'writes into config/server.properties.'],
])('%j could change the cluster, and a note says so', async (script, note) => {
  place.file(`${CREATE} --topic right`, 'scripts/topics.sh');
  place.file(`${CREATE} --topic wrong`, 'home/topics.sh');
  const { topics, notes } = await readWith({
    image: 'confluentinc/cp-kafka',
    volumes: ['./scripts:/scripts', './home:/home'],
    working_dir: '/home',
    command: ['sh', '-c', `kafka-topics --list; ${script}`],
  });
  expect(topics).toEqual([]);
  expect(notes).toContainEqual(expect.stringContaining(note));
});

test('a note names the script of another image only if that service uses the broker', async () => {
  const init = { image: 'tools', command: ['sh', '-c', 'make; cd /scripts && ./topics.sh'] };
  expect((await readWith(init)).notes).toEqual([]);
  expect((await readWith({ ...init, depends_on: ['kafka'] })).notes).toEqual([
    expect.stringContaining('cannot read its script ./topics.sh'),
    expect.stringContaining('cannot reach a broker'),
  ]);
});

test('a health check can create a topic, and its other programs get no note', async () => {
  const test = `curl -f localhost:9644 && ${CREATE} --topic a`;
  const { clusters, notes } = await place.read(withKafka({ healthcheck: { test } }));
  expect(clusters[0].nodes[0].plan.topics).toMatchObject([{ topic: 'a' }]);
  expect(notes).toEqual([]);
});

test('a note says that the branches of a command start the broker in different ways', async () => {
  const start = 'kafka-server-start.sh config/server.properties --override num.partitions=';
  const command = ['sh', '-c', `if [ -f big ]; then ${start}9; else ${start}1; fi`];
  const environment = { KAFKA_LISTENERS: 'PLAINTEXT://:9092' };
  expect((await place.read(withKafka({ command, environment }))).notes).toEqual([
    expect.stringContaining('cannot tell which branch of its command starts the broker'),
  ]);
});

test("the broker's own command and hooks create topics, and --topics wins", async () => {
  const file = withKafka({
    command: `sh -c "/etc/kafka/docker/run & ${CREATE} --topic a --partitions 2; wait"`,
    post_start: [{ command: `${CREATE} --topic b` }],
  });
  const { topics } = await place.singleNode(file, { topics: ['a:5'] });
  expect(topics).toMatchObject([{ topic: 'a', partitions: 5 }, { topic: 'b' }]);
});

test.each([
  [['redpanda', 'start', '--smp', '1']],
  [['redpanda start', '--smp 1']],
  [['redpanda start --smp 1']],
  [['redpanda', 'start --smp 1']],
  [['rpk redpanda start', '--smp 1']],
  [['start --smp 1']],
  [['redpanda start --set redpanda.auto_create_topics_enabled=true']],
])('no note says that ottla skips the start of Redpanda in %j', async (command) => {
  const { notes } = await place.read(withKafka({ image: 'redpandadata/redpanda', command }));
  expect(notes).not.toContainEqual(expect.stringContaining('ottla does not'));
});

const KAFKA_ADDRESS = '--kafka-addr internal://0.0.0.0:19092';

test.each([
  { command: [`redpanda start ${KAFKA_ADDRESS}`] },
  { command: [`rpk redpanda start ${KAFKA_ADDRESS}`, '--smp 1'] },
  { command: [`start ${KAFKA_ADDRESS}`] },
  { command: [`/usr/bin/rpk redpanda start ${KAFKA_ADDRESS}`] },
  { command: [`redpanda start\n${KAFKA_ADDRESS}\n`] },
  { command: [`redpanda start ${KAFKA_ADDRESS} --install-dir /opt/env`] },
  { command: ['redpanda', `start ${KAFKA_ADDRESS}`] },
  { entrypoint: [`rpk redpanda start ${KAFKA_ADDRESS}`], command: ['--smp 1'] },
  { entrypoint: ['/entrypoint.sh'], command: [`redpanda start ${KAFKA_ADDRESS}`] },
  { entrypoint: '/usr/bin/rpk redpanda start', command: [KAFKA_ADDRESS] },
])("a slash in a flag does not hide Redpanda's start in %j", async (fields) => {
  const { clusters, notes } = await place.read(
    withKafka({ image: 'redpandadata/redpanda', ...fields }),
  );
  expect(clusters[0].nodes[0].plan.listeners).toMatchObject([{ name: 'INTERNAL', port: 19_092 }]);
  expect(notes).not.toContainEqual(expect.stringContaining('ottla does not'));
});

test.each([
  [['topic create a --brokers PLAINTEXT://kafka:9092']],
  [['/opt/redpanda tools/rpk', 'topic create a']],
  [['/opt/kafka - copy/kafka-topics.sh', '--create', '--topic a']],
])('the program is told from its directory and its flags in %j', async (command) => {
  expect(await readWith({ command })).toMatchObject({ names: 'a', notes: [] });
});

test('a note names other changes that ottla does not make', async () => {
  const { notes } = await readScript('CREATE --topic a; kafka-acls --add --topic a');
  expect(notes).toEqual(['service init: ottla does not run its kafka-acls.']);
});

describe('the option topics changes only the fields that it names', () => {
  const variables = { KAFKA_CREATE_TOPICS: 'a:6:1:compact,b:6:1:compact,c:6:1:compact' };
  const options = '--partitions 6 --config cleanup.policy=compact';
  const init = { command: `sh -c 'for t in a b c; do ${CREATE} --topic $$t ${options}; done'` };
  const broker = (name: string) => ({
    image: 'confluentinc/cp-kafka',
    environment: {
      KAFKA_ZOOKEEPER_CONNECT: 'zk:2181',
      KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${name}:9092`,
    },
  });
  const oneBroker = withKafka({}, { init });
  const twoBrokers = { services: { kafka: broker('kafka'), other: broker('other'), init } };

  test.each<[string, () => BrokerOptions]>([
    ['a file with one broker', () => ({ file: place.file(oneBroker) })],
    ['a file with two brokers', () => ({ file: place.file(twoBrokers) })],
    ['a file and the option nodes', () => ({ file: place.file(oneBroker), nodes: 3 })],
    ['variables', () => ({ env: true })],
    ['variables and the option nodes', () => ({ env: true, nodes: 3 })],
  ])('with %s', async (_, createSource) => {
    const topics = ['a', 'b:2', { topic: 'c', settings: { 'segment.ms': 5 } }];
    const nodeOptions = toTestOptions({ ...createSource(), topics, logLevel: 'silent' });
    const platform = { ...nodePlatform(), variables };
    const setups = await planClusters(nodeOptions, platform);
    await releasePorts(platform);
    const settings = { 'cleanup.policy': 'compact' };
    expect(setups.flat().flatMap(({ plan }) => plan.topics)).toMatchObject([
      { topic: 'a', partitions: 6, settings },
      { topic: 'b', partitions: 2, settings },
      { topic: 'c', partitions: 6, settings: { ...settings, 'segment.ms': '5' } },
    ]);
  });
});
