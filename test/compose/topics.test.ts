import { existsSync } from 'node:fs';
import { ComposeFiles, withKafka } from './files';

const place = new ComposeFiles();
afterAll(() => place.end());

const CREATE = 'kafka-topics --bootstrap-server kafka:9092 --create';

async function readWith(init: object) {
  const { clusters, notes } = await place.read(withKafka({}, { init }));
  const { topics } = clusters[0];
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
  ['until kafka-topics --list; do sleep 1; done\nif ! grep a f; then CREATE --topic a; fi', 'a'],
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
  ['again() { again; again; }; again; CREATE --topic a', 'a'],
])('%j creates %s', async (script, names) => {
  expect(await readScript(script)).toMatchObject({ names, notes: [] });
});

test.each([
  'CREATE --topic %(cat name)',
  'CREATE --topic a --partitions `nproc`',
  'CREATE --topic %UNSET',
  'CREATE --topic a{1,2}',
  'for i in %(seq %UNSET); do CREATE --topic t%i; done',
  'for i in %(seq -w 10); do CREATE --topic t%i; done',
  'for i in {01..03}; do CREATE --topic t%i; done',
  'while read TOPICS; do CREATE --topic %TOPICS; done < list',
  'N=1; if [ -f big ]; then N=9; fi; CREATE --topic a --partitions %N',
  'N=1; [ -f big ] && N=9; CREATE --topic a --partitions %N',
  'cat list | xargs -n1 CREATE --topic',
  'CREATE --topic a --replica-assignment 1:2',
  'CREATE --topic "a',
])('%j creates nothing, and a note says so', async (script) => {
  const { topics, notes } = await readScript(script);
  expect(topics).toEqual([]);
  expect(notes[0]).toMatch(/^service init: ottla does not understand .* Use --topics\.$/);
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

test("the broker's own command and hooks create topics, and --topics wins", async () => {
  const file = withKafka({
    command: `sh -c "/etc/kafka/docker/run & ${CREATE} --topic a --partitions 2; wait"`,
    post_start: [{ command: `${CREATE} --topic b` }],
  });
  const { topics } = await place.singleNode(file, { topics: ['a:5'] });
  expect(topics).toMatchObject([{ topic: 'a', partitions: 5 }, { topic: 'b' }]);
});

test('a note names other changes that ottla does not make', async () => {
  const { notes } = await readScript('CREATE --topic a; kafka-acls --add --topic a');
  expect(notes).toEqual(['service init: ottla does not run its kafka-acls.']);
});
