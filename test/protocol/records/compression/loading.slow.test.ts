/** An error while a codec is loaded must not outlast its cause. */
import type * as Fs from 'node:fs';
import { wallMs } from '../../../../src/base/times';
import { Errors } from '../../../../src/protocol/errors';
import { buildBatch } from '../../../../src/protocol/records/builder';
import type * as Validate from '../../../../src/protocol/records/validate';
import { failNextCodecRead } from '../support';

const NOW = wallMs(1_700_000_000_000);
const SETTINGS: Validate.ValidationSettings = {
  isCompacted: false,
  maxMessageBytes: 1000,
  segmentBytes: 1000,
  compressionType: 'producer',
  timestampType: 'CreateTime',
  timestampBeforeMaxMs: 0n,
  timestampAfterMaxMs: 0n,
  maxDecompressedBytes: 1000,
  maxRecordBytes: Infinity,
};
const globals = globalThis as unknown as { WebAssembly: { Instance: () => unknown } | undefined };

function failNextInstance(): void {
  if (globals.WebAssembly === undefined) throw new Error('this test needs WebAssembly');
  const spy = jest.spyOn(globals.WebAssembly, 'Instance').mockImplementation(() => {
    spy.mockRestore();
    throw new RangeError('Out of memory: Cannot allocate Wasm memory for new instance');
  });
}

afterEach(() => jest.restoreAllMocks());

describe.each(['lz4', 'snappy', 'zstd'] as const)('%s', (compression) => {
  const records = buildBatch([{ timestamp: NOW, value: 'tea' }], { compression });

  /** The returned function validates the batch with modules that have not loaded a codec yet. */
  function newValidation() {
    jest.resetModules();
    const {
      validateAppend,
    }: typeof Validate = require('../../../../src/protocol/records/validate');
    return () => validateAppend(Buffer.from(records), SETTINGS, NOW);
  }

  test.each([
    ['EMFILE', () => failNextCodecRead('EMFILE')],
    ['EIO', () => failNextCodecRead('EIO')],
    ['Out of memory', failNextInstance],
  ])('is loaded again after "%s", for which --jitless is not blamed', (reason, failOnce) => {
    const validate = newValidation();
    failOnce();
    const first = validate();
    expect(validate().outcome).toBe('accepted');
    expect(first).toMatchObject({
      errorCode: Errors.UNSUPPORTED_COMPRESSION_TYPE,
      message: expect.stringContaining(reason),
      fix: expect.not.stringMatching(/jitless|trap-handler/),
    });
  });

  test('is not loaded again after "Out of memory" while the address space has a limit', () => {
    const validate = newValidation();
    const fs: typeof Fs = require('node:fs');
    const { readFileSync } = fs;
    let limit = '4096000000';
    jest.spyOn(fs, 'existsSync').mockReturnValue(true);
    jest.spyOn(fs, 'readFileSync').mockImplementation((path, options) => {
      if (path !== '/proc/self/limits') return readFileSync(path, options);
      return `Max open files    1024    1024    files\nMax address space    ${limit}    unlimited`;
    });
    failNextInstance();
    const rejection = { outcome: 'rejected', fix: expect.stringContaining('ulimit -v') };
    expect([validate(), validate()]).toMatchObject([rejection, rejection]);
    limit = 'unlimited';
    expect(validate().outcome).toBe('accepted');
  });

  test('without WebAssembly gets only the advice to remove --jitless', () => {
    const validate = newValidation();
    jest.replaceProperty(globals, 'WebAssembly', undefined);
    expect(validate()).toMatchObject({ fix: 'start Node.js without --jitless' });
  });
});
