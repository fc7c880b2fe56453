import { readFileSync } from 'node:fs';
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
