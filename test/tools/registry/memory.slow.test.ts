/** The memory of the requests that wait for a worker. */
import { type RunningBroker, startBroker } from '../../../src';
import { avro, registryOn, type TestRegistry } from './support';

let broker: RunningBroker;
let registry: TestRegistry;

beforeEach(async () => {
  broker = await startBroker();
  registry = await registryOn(broker.bootstrapServers);
});
afterEach(async () => {
  await registry.close();
  await broker.stop();
});

test.each([
  ['its parsed body', { ...avro('A'), unknown: Array.from({ length: 4900 }, () => ({})) }],
  ['its printed schema', withLongNames()],
])('a small request that waits counts with the memory of %s', async (_, body) => {
  await registry.ask('POST /subjects/s/versions', body);
  const { offload } = registry.platform;
  const run = offload.run.bind(offload);
  let waiting = 0;
  jest.spyOn(offload, 'run').mockImplementation((task, input, requester) => {
    if ((input as { job: string }).job !== 'findIncompatibilities')
      return run(task, input, requester);
    waiting += 1;
    return new Promise(() => {});
  });
  const path = '/compatibility/subjects/s/versions?normalize=true';
  let status: number | undefined;
  for (let count = 1; count <= 120 && status === undefined; count++) {
    void registry.send('POST', path, JSON.stringify(body)).then((response) => {
      status = response.status;
    });
    while (waiting < count && status === undefined) await new Promise(setImmediate);
  }
  expect(status).toBe(429);
  expect((await fetch(registry.url)).status).toBe(200);
});

/** 4 KB that print as 300 KB, because each field gets the name of the package. */
function withLongNames() {
  const fields = Array.from({ length: 300 }, (_, at) => `M f${at}=${at + 1};`).join('');
  const schema = `syntax = "proto3"; package ${'p'.repeat(1000)}; message M {${fields}}`;
  return { schemaType: 'PROTOBUF', schema };
}
