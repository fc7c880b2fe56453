/** `ottla acls` and `ottla users`, and Kafka's scripts for them: what clients may then do. */
import { Readable } from 'node:stream';
import { type RunningBroker, startBroker } from '../../src';
import { ACLS } from '../../src/cli/admin/acls';
import type { AdminCommand } from '../../src/cli/admin/command';
import { CONFIGS } from '../../src/cli/admin/configs';
import { CONSUME } from '../../src/cli/admin/consume';
import { PRODUCE } from '../../src/cli/admin/produce';
import { runAdmin } from '../../src/cli/admin/run';
import { TOPICS } from '../../src/cli/admin/topics';
import { USERS } from '../../src/cli/admin/users';
import { KAFKA_TOOLS } from '../../src/cli/kafka-scripts';
import { runTool } from '../../src/cli/kafka-scripts/run';
import type { Tool } from '../../src/cli/kafka-scripts/tool';
import type { CommonArgs } from '../../src/cli/shared/connect';
import { COMMAND, Sandbox } from './command';

const place = new Sandbox();
let broker: RunningBroker;

beforeAll(async () => {
  broker = await startBroker({
    users: { admin: 'secret', alice: 'secret', bob: 'secret' },
    topics: ['app-orders', 'other'],
    settings: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:admin',
      'sasl.enabled.mechanisms': 'SCRAM-SHA-256,SCRAM-SHA-512',
    },
  });
});
afterAll(async () => {
  await broker.stop();
  await place.end();
});

/** The options with which a command logs in. */
function as(user: string, password = 'secret', mechanism = 'PLAIN') {
  const name = `${user}.properties`;
  const login = `sasl.mechanism=${mechanism}\nsasl.username=${user}\nsasl.password=${password}`;
  place.write(name, `security.protocol=SASL_PLAINTEXT\n${login}`);
  return { commandConfig: place.path(name) };
}

async function run<Args>(
  command: AdminCommand<Args>,
  args: NoInfer<Args> & CommonArgs,
  input = '',
): Promise<string> {
  let output = '';
  const common = { bootstrapServer: broker.bootstrapServers, timeout: '60', ...as('admin') };
  await runAdmin(
    command,
    { ...common, ...args },
    {
      input: () => Readable.from([Buffer.from(input)]),
      write: async (data) => {
        output += data;
      },
    },
  );
  return output;
}

/** Runs one of Kafka's scripts as the super user. Both outputs are in `output`. */
async function script(line: string, input = '') {
  const [name = '', ...words] = line.split(' ');
  const connection = ['--bootstrap-server', broker.bootstrapServers];
  const login = ['--command-config', as('admin').commandConfig];
  let output = '';
  const exitCode = await runTool(
    name,
    KAFKA_TOOLS[name]?.() as Tool,
    [...connection, ...login, ...words],
    {
      env: {},
      openInput: () => Readable.from([Buffer.from(input)]),
      write: async (data) => {
        output += data;
      },
      warn: (text) => {
        output += text;
      },
      isOutputClosed: () => false,
      onStop: () => undefined,
    },
  );
  return { exitCode, output };
}

const logIn = (...login: Parameters<typeof as>) => run(TOPICS.list, as(...login));
const writeAs = (user: string, topic: string) =>
  run(PRODUCE, { topic, values: ['a'], ...as(user) });

describe('ottla acls', () => {
  test('allows, denies and deletes exactly what it is told', async () => {
    const user = 'alice';
    await run(ACLS.allow, { user, operations: ['producer'], topic: ['app-*'] });
    await writeAs(user, 'app-orders');
    await expect(writeAs(user, 'other')).rejects.toThrow('AUTHORIZATION_FAILED');
    const read = () => run(CONSUME, { topic: 'app-orders', ...as(user) });
    await expect(read()).rejects.toThrow('AUTHORIZATION_FAILED');
    await run(ACLS.allow, { user, operations: ['Read,describe-configs'], topic: ['*'] });
    expect(await read()).toBe('a\n');
    await run(ACLS.deny, { user: 'User:alice', operations: ['write'], topic: ['app-orders'] });
    await expect(writeAs(user, 'app-orders')).rejects.toThrow('AUTHORIZATION_FAILED');

    const applying = await run(ACLS.list, { user, topic: ['app-orders', 'app-more'] });
    expect(applying.trim().split('\n')).toHaveLength(1 + 3 + 2 + 1);
    expect(applying).toMatch(/^User:alice +allow +write +topic +app- +prefixed +\*$/m);
    expect(await run(ACLS.list, { user, topic: ['other'] })).not.toMatch('app-');

    const deleted = await run(ACLS.delete, { user, topic: ['app-orders'], json: true });
    expect(JSON.parse(deleted)).toMatchObject([{ permission: 'deny', name: 'app-orders' }]);
    await writeAs(user, 'app-orders');
    await run(ACLS.delete, { user, operations: ['read'] });
    await expect(read()).rejects.toThrow('AUTHORIZATION_FAILED');
    await run(ACLS.delete, { user });
    expect(await run(ACLS.list, { user, json: true })).toBe('[]\n');
    await expect(run(ACLS.delete, { user })).rejects.toThrow('User:alice has no such ACL');
  });

  test.each([
    [{ operations: ['read'] }, 'name a resource'],
    [{ operations: [''], topic: ['a'] }, 'name an operation'],
    [
      { operations: ['write'], topic: ['a'], group: ['a'] },
      "'write' is not an operation on a group",
    ],
    [{ operations: ['consumer'], cluster: true }, 'only with --topic and --group'],
  ])('adds nothing for %j', async (args, message) => {
    await expect(run(ACLS.allow, { user: 'nobody', ...args })).rejects.toThrow(message);
    expect(await run(ACLS.list, { user: 'nobody', json: true })).toBe('[]\n');
  });
});

describe('ottla users', () => {
  test('sets passwords from standard input, a file or an option, and prints none', async () => {
    const user = 'carol';
    place.write('password.txt', 'from file\r\n');
    const sources = [
      ['pässword 1', {}, 'pässword 1\n'],
      ['from file', { passwordFile: place.path('password.txt') }, ''],
      ['given', { password: 'given', iterations: '8192' }, ''],
    ] as const;
    for (const [password, args, input] of sources) {
      expect(await run(USERS.set, { user, ...args }, input)).not.toMatch(password);
      await logIn(user, password, 'SCRAM-SHA-256');
      await logIn(user, password, 'SCRAM-SHA-512');
    }
    await expect(logIn(user, 'from file', 'SCRAM-SHA-512')).rejects.toThrow('login failed');
    await run(USERS.delete, { users: [user], mechanism: 'scram-sha-256' });
    expect((await run(USERS.list, {})).match(/^carol.*/gm)).toEqual([
      expect.stringMatching(/SCRAM-SHA-512 +8192/),
    ]);
    await run(USERS.delete, { users: [user] });
    await expect(logIn(user, 'given', 'SCRAM-SHA-512')).rejects.toThrow('login failed');
    await expect(run(USERS.delete, { users: [user] })).rejects.toThrow('no SCRAM password');
  });

  test.each([
    [{}, 'the password is empty'],
    [{ password: 'a', iterations: '2000000000' }, 'from 4096 to 16384'],
    [{ password: 'a', mechanism: 'PLAIN' }, '--mechanism needs'],
  ])('rejects %j', async (args, message) => {
    await expect(run(USERS.set, { user: 'nobody', ...args })).rejects.toThrow(message);
  });
});

describe('kafka-configs', () => {
  test('sets both mechanisms in one command, which Kafka allowed only with ZooKeeper', async () => {
    const passwords = 'SCRAM-SHA-256=[password=a=b,c],SCRAM-SHA-512=[iterations=4096,password=d]';
    await script(`kafka-configs --alter --user dave --add-config ${passwords}`);
    await logIn('dave', 'a=b,c', 'SCRAM-SHA-256');
    await logIn('dave', 'd', 'SCRAM-SHA-512');
  });

  test.each([
    'SCRAM-SHA-256=[pasword=hidden]',
    'SCRAM-SHA-256=password=hidden',
    'SCRAM-SHA-1=[password=hidden]',
    'SCRAM-SHA-256=[iterations=1,password=hidden]',
  ])('rejects %s, and does not print the password', async (value) => {
    const { exitCode, output } = await script(
      `kafka-configs --alter --user a --add-config ${value}`,
    );
    expect(exitCode).toBe(1);
    expect(output).not.toMatch('hidden');
  });

  test('needs only ALTER_CONFIGS to change a topic', async () => {
    await run(ACLS.allow, { user: 'bob', operations: ['alter-configs'], topic: ['other'] });
    await run(CONFIGS.set, {
      type: 'topic',
      name: 'other',
      settings: ['segment.ms=70000'],
      ...as('bob'),
    });
    expect((await script('kafka-configs --describe --topic other')).output).toMatch('=70000');
  });
});

test('kafka-acls removes only after the answer y, and fails without an answer', async () => {
  await script('kafka-acls --add --allow-principal User:erin --topic one --topic two');
  const remove = 'kafka-acls --remove --topic one --topic two';
  expect(await script(remove)).toEqual({ exitCode: 1, output: expect.stringMatching('--force') });
  expect(await script(remove, 'n\nY\n')).toMatchObject({ exitCode: 0 });
  expect(JSON.parse(await run(ACLS.list, { user: 'erin', json: true }))).toMatchObject([
    { name: 'one' },
  ]);
});

test('in ottla exec, admin commands log in to that broker, and to no other', async () => {
  const inExec = (...args: string[]) =>
    place.run('exec', '--user', 'admin', '--', process.execPath, COMMAND, 'users', ...args);
  expect(await inExec()).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^USER /) });
  const { stderr } = await inExec('-b', broker.bootstrapServers);
  expect(stderr).toMatch('add --command-config FILE');
});
