import fs from 'node:fs';

afterEach(() => jest.restoreAllMocks());

test('if /proc is hidden, the metrics lack only the values that come from there', async () => {
  const fail = () => {
    throw Object.assign(new Error('no such file or directory'), { code: 'ENOENT' });
  };
  jest.spyOn(fs, 'opendir').mockImplementation(fail);
  jest.spyOn(fs, 'readFile').mockImplementation(fail);
  Object.assign(jest.spyOn(process, 'memoryUsage').mockImplementation(fail), { rss: fail });
  // The module keeps the functions of `fs` that it finds when it loads.
  const usage: typeof import('../../../src/platform/process/process-usage') = require('../../../src/platform/process/process-usage');
  const monitor = new usage.ProcessMonitor();
  expect(await monitor.read().finally(() => monitor.close())).toMatchObject({
    cpuMs: expect.any(Number),
    heapBytes: expect.any(Number),
    residentBytes: undefined,
    openDescriptors: undefined,
    diskReadBytes: undefined,
  });
});
