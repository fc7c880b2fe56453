/**
 * `ottla log verify` knows what belongs in a transaction index, so it must raise no false alarm.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { temporaryDir } from '../../compat-tests/support/ottla';
import { verify } from '../../src/cli/log/verify';
import { appendFetched } from '../../src/replication/partition/follower-role';
import type { Log } from '../../src/storage/log/log';
import { RandomStream } from '../simulation/engine/random-stream';
import { CleanerFixture } from '../storage/cleaner/support';
import { namesIn, range, TOPIC_ID } from '../storage/support';

/** Three producers begin and end transactions in a random order. */
function transact(table: CleanerFixture, rng: RandomStream, sequences: number[]): void {
  for (const _ of range(0, 40)) {
    const producerId = rng.below(3);
    if (rng.chance(0.3)) {
      table.end(producerId, rng.pick(['abort', 'commit'] as const));
      continue;
    }
    const baseSequence = sequences[producerId] ?? 0;
    sequences[producerId] = baseSequence + 1;
    const options = { producerId, producerEpoch: 0, baseSequence, isTransactional: true };
    table.write(`${rng.below(20)}=v`, options);
  }
}

/** A follower that fetches many batches at once. */
function copyOf({ log, logs }: CleanerFixture): Log {
  const copy = logs.create({ topic: 'copy', partition: 0 }, TOPIC_ID);
  while (copy.endOffset < log.endOffset) {
    const read = log.readBytes(copy.endOffset, { maxBytes: 10_000, atLeastOneBatch: true });
    appendFetched(copy, read?.bytes ?? Buffer.alloc(0));
  }
  return copy;
}

test.each(range(0, 9))('overlapping transactions are not corruption (seed %i)', async (seed) => {
  const table = await CleanerFixture.start({ segmentBytes: 1500, deleteRetentionMs: 0 });
  const rng = new RandomStream(seed, 'transactions');
  const sequences: number[] = [];
  for (const round of range(0, 3)) {
    transact(table, rng, sequences);
    if (round < seed % 3) await table.compact();
  }
  const logs = [table.log, copyOf(table)];
  await table.stop(true);
  const dir = temporaryDir();
  try {
    for (const { path, topic } of logs) {
      const target = `${dir.path}/${topic}-0`;
      mkdirSync(target);
      const names = namesIn(table.disk, path);
      expect(names.join()).toContain('.txnindex');
      for (const name of names)
        writeFileSync(`${target}/${name}`, table.disk.readFile(`${path}/${name}`));
      writeFileSync(`${dir.path}/.kafka_cleanshutdown`, '');
      expect(verify(target).problems).toEqual([]);
    }
  } finally {
    dir.end();
  }
});
