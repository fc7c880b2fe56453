/** Compose files whose scripts write the settings of a broker, or create users. */
import { ComposeFiles, withKafka } from './files';

const place = new ComposeFiles();
afterAll(() => place.end());

const ADVICE = 'use the image for this file';
const CONFIG = '/opt/kafka/config/server.properties';
const START = `exec /opt/kafka/bin/kafka-server-start.sh ${CONFIG}`;
const RUN = 'exec /etc/kafka/docker/run';
const RPK_START = 'rpk redpanda start';
const SETTING = 'listeners=SASL_PLAINTEXT://:9094';
const USER = 'SCRAM-SHA-256=[name=alice,password=secret]';
const LISTENERS = { KAFKA_LISTENERS: 'PLAINTEXT://:9094' };

/** The fields of a service that runs the script. Compose needs each `$` doubled. */
const running = (script: string, environment: object = {}) => ({
  command: ['bash', '-c', script.replaceAll('$', '$$$$')],
  volumes: ['./mounted:/mounted'],
  environment,
});

const expectStop = (content: object) =>
  expect(place.read(content)).rejects.toMatchObject({
    exitCode: 2,
    message: expect.stringMatching(`service kafka: .*names no listeners.*${ADVICE}`),
  });

async function expectAdvice(content: object): Promise<void> {
  const { notes } = await place.read(content);
  expect(notes).toContainEqual(expect.stringContaining(ADVICE));
  expect(notes.join()).not.toContain('secret');
}

beforeAll(() => {
  place.file(SETTING, 'mounted/server.properties');
  place.file(`KAFKA_LISTENERS=SASL_PLAINTEXT://:9094`, 'mounted/kafka.env');
  place.file(`#!/bin/sh\necho ${SETTING} >> ${CONFIG}`, 'mounted/setup.sh');
  place.file(`echo ${SETTING} >> ${CONFIG}`, 'mounted/env.sh');
  place.file('listeners=PLAINTEXT://:9094', 'plain.properties');
  place.file({ redpanda: { kafka_api: [{ address: '0.0.0.0', port: 9094 }] } }, 'redpanda.yaml');
});

test.each([
  `echo ${SETTING} >> ${CONFIG}; ${RUN}`,
  `echo ${SETTING} >>"$KAFKA_HOME/config/server.properties"; ${RUN}`,
  `FILE=${CONFIG}; add() { echo "$1" >> "$FILE"; }; add ${SETTING}; ${RUN}`,
  `cat <<EOF > /tmp/node.conf\n${SETTING}\nEOF\nkafka-server-start.sh /tmp/node.conf`,
  `FILE=$(mktemp); { echo ${SETTING}; } > $FILE; kafka-server-start.sh $FILE`,
  `/etc/confluent/docker/configure; echo ${SETTING} >> /etc/kafka/kafka.properties; ${RUN}`,
  `echo 'echo ${SETTING} >> /etc/kafka/kafka.properties' >> /etc/confluent/docker/ensure; ${RUN}`,
  `sed -i 's/9092/9094/' ${CONFIG}; ${START}`,
  `cd /opt/kafka/config; sed -e 's/9092/9094/' --in-place server.properties; ${START}`,
  `echo ${SETTING} | tee -a ${CONFIG}; ${START}`,
  `cp /mounted/server.properties /tmp/a.properties; kafka-server-start.sh /tmp/a.properties`,
  `cp /mounted/server.properties /opt/kafka/config/; ${RUN}`,
  `/mounted/setup.sh && ${RUN}`,
  `/mounted/env.sh && ${RUN}`,
  `add() { echo "$2" >> "$1"; }; add ${CONFIG} ${SETTING}; ${START}`,
  `add() { local file=${CONFIG}; echo ${SETTING} > "$file"; }; add; ${START}`,
  `for file in ${CONFIG} /tmp/client; do echo ${SETTING} >> $file; done; ${START}`,
  `cat >> /etc/confluent/docker/ensure <<'EOF'\necho ${SETTING} >> ${CONFIG}\nEOF\n${RUN}`,
  `OUTPUT=$(echo ${SETTING} > ${CONFIG}); ${START}`,
  `cd /etc/kafka; echo ${SETTING} >> kafka.properties; ${RUN}`,
  'cp /mounted/server.properties /tmp/; kafka-server-start.sh /tmp/server.properties',
  'cd /mounted && kafka-server-start.sh server.properties',
])('%j stops the start, unless the environment names listeners', async (script) => {
  await expectStop(withKafka(running(script)));
  await expectAdvice(withKafka(running(script, LISTENERS)));
});

test.each([
  `cd /mounted && ./setup.sh && ${RUN}`,
  `. $(dirname $0)/setup.sh; ${RUN}`,
  `cp -r /mounted/* /opt/kafka/config; ${RUN}`,
  `export KAFKA_ADVERTISED_HOST_NAME=$(hostname -i); ${RUN}`,
  `export $(cat /mounted/kafka.env); ${RUN}`,
  `set -a; . /mounted/kafka.env; ${RUN}`,
  `echo "export KAFKA_LISTENERS=A://:1" > /tmp/env.sh; . /tmp/env.sh; ${RUN}`,
  `${START} $EXTRA_ARGS`,
  `cp ${CONFIG} /tmp/server.properties; ${START}`,
])('%j may change settings, so it causes a warning', async (script) => {
  await expectAdvice(withKafka(running(script)));
  await expectAdvice(withKafka({ ...running(script), volumes: [`./plain.properties:${CONFIG}`] }));
});

test.each([
  `export KAFKA_LISTENERS=SASL_PLAINTEXT://$(hostname -i):9094; ${RUN}`,
  `export KAFKA_CFG_ADVERTISED_LISTENERS=$(cat /a); ${RUN}`,
  `${START} --override advertised.listeners=PLAINTEXT://$(hostname):9094`,
])('%j computes listeners, so it stops the start unless others are known', async (script) => {
  await expectStop(withKafka(running(script)));
  await expectAdvice(withKafka({ ...running(script), volumes: [`./plain.properties:${CONFIG}`] }));
});

test('without listeners, even a script that looks harmless causes a warning', async () => {
  const script = `dub template /a /etc/kafka/kafka.properties; ${RUN}`;
  await expectAdvice(withKafka(running(script)));
  expect((await place.read(withKafka({ command: START.replace('exec ', '') }))).notes).toEqual([]);
});

test.each([
  ['plain.properties', CONFIG, '/opt/bitnami/kafka/config/server.properties', RUN],
  ['redpanda.yaml', '/etc/redpanda/redpanda.yaml', '/etc/redpanda/.bootstrap.yaml', RPK_START],
])('the listeners of %s count unless a script writes it', async (source, target, other, start) => {
  const writing = (path: string, environment = {}) =>
    withKafka({
      ...running(`echo a >> ${path}; ${start}`, environment),
      volumes: [`./${source}:${target}`],
    });
  await expectStop(writing(target));
  await expectAdvice(writing(other));
  await expectAdvice(writing(target, { ...LISTENERS, REDPANDA_KAFKA_ADDRESS: '0.0.0.0:9094' }));
});

test.each(['settings:/config', './missing:/config'])(
  'a properties file that the mount %s lacks stops the start',
  (volume) =>
    expectStop(
      withKafka({ command: 'kafka-server-start.sh /config/server.properties', volumes: [volume] }),
    ),
);

test('with --set listeners, a write causes only a warning', async () => {
  const file = withKafka(running(`/mounted/setup.sh; ${RUN}`));
  const { notes } = await place.read(file, { set: ['listeners=PLAINTEXT://:9094'] });
  expect(notes).toContainEqual(expect.stringContaining(ADVICE));
});

test('the properties file can follow -daemon', async () => {
  const command = 'kafka-server-start.sh -daemon /a.properties';
  const file = withKafka({ command, volumes: ['./plain.properties:/a.properties'] });
  expect((await place.singleNode(file)).properties.get('listeners')).toContain(':9094');
});

test.each<[string, object, object]>([
  ['an entrypoint', { entrypoint: `sh -c "echo ${SETTING} >> ${CONFIG}; ${RUN}"` }, {}],
  ['CUSTOM_INIT_SCRIPT', { environment: { CUSTOM_INIT_SCRIPT: `echo a=b >> ${CONFIG}` } }, {}],
  ['a directory of init scripts', { volumes: ['./mounted:/docker-entrypoint-initdb.d'] }, {}],
  ['an init script', { volumes: ['./mounted/setup.sh:/docker-entrypoint-initdb.d/a.sh'] }, {}],
  [
    'a service that fills a volume',
    { depends_on: ['init'], volumes: ['config:/mnt/shared/config'] },
    { init: { ...running(`echo ${SETTING} > /out/server.properties`), volumes: ['config:/out'] } },
  ],
  [
    'a service that copies into a volume',
    { depends_on: ['init'], volumes: ['config:/mnt/shared/config'] },
    { init: { command: 'cp /a/server.properties /out/', volumes: ['config:/out'] } },
  ],
  ['rpk', running(`rpk redpanda config set redpanda.kafka_api []; ${RPK_START}`), {}],
  [
    "Redpanda's command",
    { image: 'redpandadata/redpanda', ...running('cp /a /etc/redpanda/redpanda.yaml; rpk start') },
    {},
  ],
])('settings that %s writes stop the start too', (_source, fields, others) =>
  expectStop(withKafka(fields, others)),
);

test.each<[string, object]>([
  [START, { KAFKA_CFG_ADVERTISED_LISTENERS: 'PLAINTEXT://localhost:9094' }],
  [START, { KAFKA_ADVERTISED_HOST_NAME: 'localhost' }],
  [`export KAFKA_LISTENERS=PLAINTEXT://:9094; ${START}`, {}],
  [`${START} --override listeners=PLAINTEXT://:9094`, {}],
  [`${START} --override=listeners=PLAINTEXT://:9094`, {}],
  [`${RPK_START} --kafka-addr 0.0.0.0:9094`, {}],
  [`${RPK_START} --set 'redpanda.kafka_api=[{"address":"0.0.0.0","port":9094}]'`, {}],
])('%j with %j names listeners, so a write causes only a warning', (start, environment) =>
  expectAdvice(withKafka(running(`echo num.partitions=3 >> ${CONFIG}; ${start}`, environment))),
);

test.each([{ KAFKA_LISTENERS: '' }, { KAFKA_PORT: 9094 }])('%j names no listeners', (environment) =>
  expectStop(withKafka(running(`/mounted/setup.sh; ${RUN}`, environment))),
);

test.each([
  `# echo ${SETTING} >> ${CONFIG}`,
  `echo "reading -> ${CONFIG}"; cat < ${CONFIG} > /tmp/log 2>&1`,
  `sed -n 1p ${CONFIG}; cp ${CONFIG} /tmp/backup`,
  'echo security.protocol=PLAINTEXT > /tmp/kafka.properties',
  `curl -T ${CONFIG} http://backup`,
  'cp /mounted/*.jks /opt/kafka/config/',
  'export KAFKA_CLUSTER_ID=$(kafka-storage.sh random-uuid)',
  "sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure",
  'echo "kafka-storage format -c /etc/kafka/kafka.properties" >> /etc/confluent/docker/ensure',
])('%j writes no settings, so the broker needs no listeners', async (script) => {
  const { notes } = await place.read(withKafka(running(`${script}\n${START}`)));
  expect(notes.join()).not.toContain('writes into');
});

const JAAS_OPTION = '-Djava.security.auth.login.config=/tmp/users.conf';

test.each([
  [RUN, { KAFKA_OPTS: JAAS_OPTION }],
  [RUN, { KAFKA_JMX_OPTS: JAAS_OPTION }],
  [`export KAFKA_OPTS=${JAAS_OPTION}; ${RUN}`, {}],
])('an error about a JAAS file that a script writes has the advice: %j', async (start, more) => {
  const environment = { KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9094', ...more };
  const file = withKafka(
    running(`echo 'KafkaServer {};' > /tmp/users.conf; ${start}`, environment),
  );
  await expect(place.singleNode(file)).rejects.toThrow(new RegExp(`KAFKA_(JMX_)?OPTS.*${ADVICE}`));
});

describe('a script that creates users', () => {
  const ALTER = `kafka-configs.sh --alter --add-config '${USER}' --entity-type users`;
  const FORMAT = `kafka-storage format --add-scram '${USER}'`;

  test.each<[string, object, object]>([
    ['the broker', running(`${ALTER}; ${RUN}`), {}],
    ['another service', {}, { init: running(ALTER) }],
    ['a health check', { healthcheck: { test: ALTER } }, {}],
    ["another service's kafka-storage", {}, { init: running(FORMAT) }],
    ['a start script', running(`echo "${FORMAT}" >> /etc/confluent/docker/ensure; ${RUN}`), {}],
    ['kafka-storage with an unknown value', running(`${FORMAT}$(cat /a); ${RUN}`), {}],
  ])('in %s causes a warning with the advice', (_place, fields, others) =>
    expectAdvice(withKafka(fields, others)),
  );

  test.each(['--add-scram ', '--add-scram=', '-S '])('with %j takes effect', async (option) => {
    const file = withKafka(running(`kafka-storage format ${option}'${USER}'; ${RUN}`, LISTENERS));
    const { properties } = await place.singleNode(file);
    expect(properties.get('ottla.format.add.scram')).toBe(USER);
    expect((await place.read(file)).notes).toEqual([]);
  });

  test('with rpk gets no advice, because the image cannot run it either', async () => {
    const { notes } = await place.read(withKafka({}, { init: running('rpk acl user create a') }));
    expect(notes).toEqual(['service init: ottla does not run its rpk acl user create.']);
  });
});
