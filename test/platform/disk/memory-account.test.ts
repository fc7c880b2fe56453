import { totalmem } from 'node:os';
import { MemoryAccount } from '../../../src/platform/disk/memory-account';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';

const MIB = 1024 * 1024;
const accounts: MemoryAccount[] = [];

function openAccount(containerBytes: number | undefined, Account = MemoryAccount): MemoryAccount {
  jest.spyOn(process, 'constrainedMemory').mockReturnValue(containerBytes as number);
  const account = new Account({ warn: jest.fn() });
  accounts.push(account);
  return account;
}

afterEach(() => {
  for (const account of accounts.splice(0)) account.close();
  jest.restoreAllMocks();
});

test.each([
  [256, 64],
  [512, 192],
  [2048, 960],
])('in a container of %i MiB, the limit is half of what remains after 128 MiB', (mib, limitMib) => {
  expect(openAccount(mib * MIB).limitBytes).toBe(limitMib * MIB);
});

test.each([96, 128, 192])('in a container of only %i MiB, the limit is a quarter', (mib) => {
  expect(openAccount(mib * MIB).limitBytes).toBe((mib / 4) * MIB);
});

test.each([undefined, 0, -1, Number.NaN, 2 ** 63 - 4096, 2 ** 64])(
  'if the container reports %s, the limit follows from the total memory',
  (containerBytes) => {
    expect(openAccount(containerBytes).limitBytes).toBe(Math.floor(totalmem() / 2 - 64 * MIB));
  },
);

test('copies of the module share the limit, and a closed account no longer counts', () => {
  jest.resetModules();
  const first = openAccount(512 * MIB);
  const second = openAccount(
    512 * MIB,
    require('../../../src/platform/disk/memory-account').MemoryAccount,
  );
  first.add(150 * MIB);
  expect(second.hasRoomFor(100 * MIB)).toBe(false);
  first.close();
  first.close();
  first.add(-150 * MIB);
  expect([second.hasRoomFor(100 * MIB), second.hasRoomFor(193 * MIB)]).toEqual([true, false]);
});

test('a disk counts what it allocates, until the last name and handle of a file are gone', async () => {
  const account = openAccount(512 * MIB);
  const add = jest.spyOn(account, 'add');
  const countedBytes = () => add.mock.calls.reduce((sum, [bytes]) => sum + bytes, 0);
  const disk = memoryDisk({ account });
  disk.makeDir('/dir');
  const file = disk.open('/dir/log', 'create');
  file.write([Buffer.alloc(16_385)], 0);
  expect(countedBytes()).toBeGreaterThan(32_768);
  file.write([Buffer.alloc(MIB)], MIB);
  file.truncate(1.5 * MIB);
  await disk.replace('/dir/checkpoint', Buffer.alloc(100_000));
  await disk.replace('/dir/checkpoint', Buffer.alloc(10));
  disk.removeDir('/dir');
  expect(countedBytes()).toBeGreaterThan(0.5 * MIB);
  file.close();
  expect(countedBytes()).toBe(0);
});
