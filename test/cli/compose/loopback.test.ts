/** Tests which ports of a compose file the options open to other machines. */
import { isLoopback } from '../../../src/base/addresses';
import type { StartFlags } from '../../../src/cli/commands/start-options';
import { ComposeFiles, withKafka } from './files';

const place = new ComposeFiles();
afterAll(() => place.end());

const ADVERTISED = { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:1,OUT://localhost:2' };

async function listOpenPorts(variables: object, flags: StartFlags): Promise<string[]> {
  const environment = {
    KAFKA_NODE_ID: 1,
    KAFKA_PROCESS_ROLES: 'broker,controller',
    KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
    KAFKA_LISTENERS: 'PLAINTEXT://:1,OUT://0.0.0.0:2,CONTROLLER://:3',
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:PLAINTEXT,OUT:PLAINTEXT,CONTROLLER:PLAINTEXT',
    ...variables,
  };
  const setups = await place.setups(withKafka({ ports: ['1-3:1-3'], environment }), flags);
  const listeners = setups.flat().flatMap(({ plan }) => plan.listeners);
  return listeners.filter(({ host }) => !isLoopback(host)).map(({ name }) => name);
}

describe.each([ADVERTISED, {}])('with the variables %j', (variables) => {
  test.each<[StartFlags, string[]]>([
    [{ 'advertised-host': 'localhost' }, []],
    [{ 'advertised-host': '127.0.0.1' }, []],
    [{ 'advertised-host': '127.1.2.3' }, []],
    [{ 'advertised-host': '::1' }, []],
    [{ 'advertised-host': 'kafka.localhost' }, []],
    [{ 'advertised-host': 'localhost.' }, []],
    [{ 'advertised-host': 'ip6-localhost' }, []],
    [{ 'advertised-host': 'localhost.example.com' }, ['OUT']],
    [{ set: ['advertised.listeners=PLAINTEXT://localhost:1,OUT://[::1]:2'] }, []],
    [{ set: ['advertised.listeners=PLAINTEXT://other:1,OUT://localhost:2'] }, ['PLAINTEXT']],
    [{ 'advertised-host': 'other' }, ['OUT']],
    [{ host: '0.0.0.0', 'advertised-host': 'localhost' }, ['OUT']],
  ])('%j opens only the listeners %j', async (flags, names) => {
    expect(await listOpenPorts(variables, flags)).toEqual(names);
  });
});

test('a node on localhost with other controllers opens only its listener for them', async () => {
  const voters = { KAFKA_CONTROLLER_QUORUM_VOTERS: '1@192.0.2.1:3,2@192.0.2.2:3' };
  const flags = { 'advertised-host': 'localhost' };
  expect(await listOpenPorts({ ...ADVERTISED, ...voters }, flags)).toEqual(['CONTROLLER']);
});
