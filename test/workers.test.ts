import os from 'node:os';

const GIB = 2 ** 30;

afterEach(() => jest.restoreAllMocks());

test.each([
  ['a small server', 2, 4 * GIB, 0, { fast: 2, slow: 3 }],
  ['a laptop', 8, 8 * GIB, 0, { fast: 8, slow: 10 }],
  ['many cores with little memory', 16, 4 * GIB, 0, { fast: 5, slow: 5 }],
  ['many cores in a container without a limit', 16, 4 * GIB, 2 ** 64, { fast: 5, slow: 5 }],
  ['a small container on a large host', 64, 256 * GIB, 2 * GIB, { fast: 2, slow: 2 }],
  ['less memory than one worker needs', 4, GIB / 2, 0, { fast: 1, slow: 1 }],
])("Jest's workers fit into %s", (_machine, cores, totalBytes, limitBytes, workers) => {
  jest.spyOn(os, 'availableParallelism').mockReturnValue(cores);
  jest.spyOn(os, 'totalmem').mockReturnValue(totalBytes);
  jest.spyOn(process, 'constrainedMemory').mockReturnValue(limitBytes);
  jest.resetModules();
  expect({
    fast: require('../jest.fast.config').maxWorkers,
    slow: require('../jest.config').maxWorkers,
  }).toEqual(workers);
});
