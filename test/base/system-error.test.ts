import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { createContext, runInContext } from 'node:vm';
import { asError, errorMessage, systemErrorCode } from '../../src/base/system-error';

test('the code of a system error is found, although Jest runs this file in another realm', () => {
  let error: unknown;
  try {
    readFileSync('/no/such/file');
  } catch (thrown) {
    error = thrown;
  }
  expect(error instanceof Error).toBe(false);
  expect(systemErrorCode(error)).toBe('ENOENT');
  expect(errorMessage(error)).toMatch(/^ENOENT: no such file/);
  expect(asError(error)).toBe(error);
});

test('other errors have no code', () => {
  for (const thrown of [new Error('mine'), 'text', null, undefined, 7, { code: 7 }]) {
    expect(systemErrorCode(thrown)).toBeUndefined();
  }
});

test('every thrown value has a message', () => {
  const foreign: unknown = runInContext("new Error('elsewhere')", createContext({}));
  expect(errorMessage(foreign)).toBe('elsewhere');
  expect(errorMessage('text')).toBe('text');
  expect(errorMessage(undefined)).toBe('undefined');
  expect(asError('text')).toEqual(new Error('text'));
});

test('a failed connection to a host with two addresses has the message of each', async () => {
  const addresses = [
    { address: '::1', family: 6 },
    { address: '127.0.0.1', family: 4 },
  ];
  const socket = connect({
    host: 'localhost',
    port: 1,
    lookup: (_host, _options, callback) => process.nextTick(callback, null, addresses),
  });
  const [error] = await once(socket, 'error');
  expect(errorMessage(error)).toMatch(/^connect E\w+ ::1:1.*, connect E\w+ 127\.0\.0\.1:1/);
});
