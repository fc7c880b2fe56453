import { METADATA_TOPIC_ID, ZERO_UUID } from '../../src/base/ids';
import { isUuid, readUuid, uuidOf, writeUuid } from '../../src/protocol/uuid';

test('a uuid is 16 bytes and 22 characters', () => {
  const bytes = Buffer.from('00112233445566778899aabbccddeeff', 'hex');
  const text = uuidOf(bytes);
  expect(text).toBe('ABEiM0RVZneImaq7zN3u_w');
  const written = Buffer.alloc(20, 1);
  writeUuid(text, written, 2);
  expect(written.subarray(2, 18)).toEqual(bytes);
  expect(readUuid(written, new DataView(written.buffer, written.byteOffset), 2)).toBe(text);
});

test('each character of a uuid is written as it was read', () => {
  for (let first = 0; first < 256; first++) {
    const bytes = Buffer.from(Array.from({ length: 16 }, (_, at) => first + 37 * at));
    const written = Buffer.alloc(16);
    writeUuid(uuidOf(bytes), written, 0);
    expect(written.toString('hex')).toBe(bytes.toString('hex'));
  }
});

test('reserved uuids have the expected text', () => {
  expect(uuidOf(Buffer.alloc(16))).toBe(ZERO_UUID);
  expect(uuidOf(Buffer.from(`${'00'.repeat(15)}01`, 'hex'))).toBe(METADATA_TOPIC_ID);
});

test.each([
  ['ABEiM0RVZneImaq7zN3u_w', true],
  ['ABEiM0RVZneImaq7zN3u/w', false],
  ['ABEiM0RVZneImaq7zN3u_x', false],
  ['ABEiM0RVZneImaq7zN3u_', false],
  ['', false],
])('%p is a valid uuid: %p', (text, expected) => {
  expect(isUuid(text)).toBe(expected);
});

test('an invalid uuid is never sent', () => {
  expect(() => writeUuid('short', Buffer.alloc(16), 0)).toThrow('is not a uuid');
  expect(() => writeUuid('!'.repeat(22), Buffer.alloc(16), 0)).toThrow('is not a uuid');
});
