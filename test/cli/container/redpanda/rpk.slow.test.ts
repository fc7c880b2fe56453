import { type RunningCluster, startCluster } from '../../../../src';
import { RPK } from '../../../../src/cli/kafka-scripts/rpk';
import { runTool } from '../../../../src/cli/kafka-scripts/run';

jest.setTimeout(120_000);
let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster({ nodes: 2 });
});
afterAll(() => cluster.stop());

async function rpk(line: string, env = {}) {
  let output = '';
  const add = (text: string | Buffer): void => {
    output += text;
  };
  const exitCode = await runTool('rpk', RPK, [line], {
    env: { RPK_BROKERS: cluster.brokers[0], ...env },
    openInput: () => process.stdin,
    write: async (text) => add(text),
    warn: add,
    isOutputClosed: () => false,
    onStop: () => undefined,
  });
  return { exitCode, output };
}

test('topics are created once, and then listed', async () => {
  expect(await rpk('topic create a -p 3 -r 2')).toEqual({
    exitCode: 0,
    output: 'TOPIC  STATUS\na      OK\n',
  });
  expect(await rpk('topic create a b')).toEqual({
    exitCode: 1,
    output: expect.stringMatching(/a +TOPIC_ALREADY_EXISTS.*\nb +OK/),
  });
  expect((await rpk('topic create a --if-not-exists')).exitCode).toBe(0);
  expect((await rpk('topic list a')).output).toBe(
    'NAME  PARTITIONS  REPLICAS\na     3           2\n',
  );
  expect((await rpk('cluster info')).output).toMatch(
    /BROKERS\n=+\nID +HOST +PORT\n[12]\*? +localhost/,
  );
});

test.each([
  ['group list', "but not 'group list'"],
  ['topic list --regex', 'does not support --regex'],
  ['topic list -X tls.enabled=true', 'does not support -X tls.enabled'],
])('%s says what is missing', async (line, message) => {
  expect(await rpk(line)).toEqual({ exitCode: 1, output: expect.stringContaining(message) });
});

test.each(['RPK_TLS_ENABLED', 'RPK_TLS_CA'])(
  'with %s it does not connect without TLS',
  async (name) => {
    const output = expect.stringContaining(`does not support ${name}`);
    expect(await rpk('topic list', { [name]: 'true' })).toEqual({ exitCode: 1, output });
    expect((await rpk('topic list', { RPK_TLS_ENABLED: 'false' })).exitCode).toBe(0);
  },
);

test('the cluster is not healthy while a broker is down', async () => {
  await cluster.createTopics([{ topic: 'replicated', replicationFactor: 2 }]);
  expect(await rpk('cluster health')).toEqual({
    exitCode: 0,
    output: expect.stringMatching(/Healthy: +true/),
  });
  await cluster.node(2).stop();
  expect(await rpk('cluster health')).toEqual({
    exitCode: 10,
    output: expect.stringMatching(/Healthy: +false.*under_replicated/s),
  });
  await cluster.node(2).restart();
  expect((await rpk('cluster health --watch --exit-when-healthy')).exitCode).toBe(0);
});
