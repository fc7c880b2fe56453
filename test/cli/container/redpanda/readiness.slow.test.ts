import { freePort } from '../../../../compat-tests/support/free-port';
import { Server } from '../../../../compat-tests/support/process';
import { serveReadiness } from '../../../../src/cli/container/redpanda/readiness';
import { nodePlatform } from '../../../../src/platform/node';
import { eventually } from '../../../support/eventually';
import { COMMAND, ENV, Sandbox } from '../../command';

jest.setTimeout(120_000);

test('standard error and the admin port say that the node is ready; the port rejects everything else; each registry opens', async () => {
  const port = await freePort();
  const place = new Sandbox();
  const admin = `redpanda.admin=[{"address":"127.0.0.1","port":${port}}]`;
  const server = new Server(
    process.execPath,
    [
      COMMAND,
      'rpk',
      'redpanda',
      'start',
      '--kafka-addr',
      '127.0.0.1:0',
      '--set',
      admin,
      '--schema-registry-addr',
      '127.0.0.1:0,127.0.0.1:0',
    ],
    { ...ENV, KAFKA_LOG_DIRS: place.path('data') },
  );
  try {
    await server.until(/Kafka Server started/);
    await server.until(/Successfully started Redpanda!/);
    expect(server.stderr.match(/(?<=INFO )(Started .* listening at|Successfully .*!)/g)).toEqual([
      'Started Schema Registry listening at',
      'Started Kafka API server listening at',
      'Successfully started Redpanda!',
    ]);
    expect(server.stdout).not.toContain('started Redpanda');
    expect(new Set(server.stdout.match(/(?<=schema registry is at )\S+/g)).size).toBe(2);
    const url = `http://127.0.0.1:${port}/v1`;
    const ready = await eventually(() => fetch(`${url}/status/ready`).catch(() => undefined));
    expect([ready.status, await ready.json()]).toEqual([200, { status: 'ready' }]);
    const other = await fetch(`${url}/security/users`, { method: 'POST', body: '{}' });
    expect([other.status, await other.text()]).toEqual([404, expect.stringContaining('only GET')]);
  } finally {
    await server.stop('SIGKILL');
    await place.end();
  }
});

test('an admin port that is in use causes only a warning', async () => {
  const events: string[] = [];
  const { log } = nodePlatform({ level: 'warn', write: (_, event) => events.push(event) });
  const first = await serveReadiness({ host: '127.0.0.1', port: 0 }, log);
  await serveReadiness({ host: '127.0.0.1', port: first?.port ?? 0 }, log);
  await first?.close();
  expect(events).toEqual(['/v1/status/ready is not served']);
});
