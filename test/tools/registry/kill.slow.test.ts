/** The registry of a real process that is killed while it registers schemas. */
import { Sandbox } from '../../cli/command';
import { avro } from './support';

test('all acknowledged schemas survive kill -9, and their ids are not given again', async () => {
  const place = new Sandbox();
  const start = async () => {
    const flags = ['--port', '0', '--registry-port', '0', '--data', place.path('data'), '--json'];
    const server = await place.start(...flags);
    const { registryUrl } = JSON.parse(server.stdout);
    const ask = async (path: string, body?: object) => {
      const headers = { 'content-type': 'application/json' };
      const post = body && { method: 'POST', headers, body: JSON.stringify(body) };
      return JSON.parse(await (await fetch(registryUrl + path, post)).text());
    };
    return { server, ask };
  };
  try {
    const { server, ask } = await start();
    const acknowledged: { subject: string; id: number; schema: string }[] = [];
    const writes = Array.from({ length: 100 }, async (_, at) => {
      const { id, schema } = await ask(`/subjects/s${at}/versions`, avro(`R${at}`));
      if (acknowledged.push({ subject: `s${at}`, id, schema }) === 20) await server.stop('SIGKILL');
    });
    await Promise.allSettled(writes);
    expect(acknowledged.length).toBeGreaterThanOrEqual(20);

    const restarted = await start();
    const stored = await restarted.ask('/schemas');
    expect(stored).toEqual(expect.arrayContaining(acknowledged.map(expect.objectContaining)));
    const added = await restarted.ask('/subjects/new/versions', avro('New'));
    expect(added.id).toBe(stored.length + 1);
  } finally {
    await place.end();
  }
});
