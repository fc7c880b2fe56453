import { transact, withClient } from '../../../bench/soak/clients';
import { startBroker } from '../../../src';
import { countRange, countRanges } from '../../../src/tools/admin/overlapping-ranges';

test('ranges that overlap, nest, touch or lie apart have the same contents as each one alone', async () => {
  const broker = await startBroker({ waitTimeout: 60_000 });
  const messages = [{ value: 1 }, { value: 2 }, { value: 3 }];
  const rangeOf = (topic: string, from: number, to: number) => ({
    topic,
    partition: 0,
    leader: 1,
    from,
    to,
  });
  await withClient(broker, 'shop', async (client) => {
    // Offset 4 is the marker of the transaction.
    await broker.produce('a', messages);
    await transact(client, 'id', 'a');
    await broker.waitForMessages('a', 4);
    await broker.produce('a', [...messages, ...messages]);
    await broker.produce('b', [...messages, ...messages]);
    const ranges = [
      rangeOf('a', 9, 11),
      rangeOf('a', 1, 6),
      rangeOf('a', 1, 6),
      rangeOf('b', 1, 6),
      rangeOf('a', 4, 5),
      rangeOf('a', 0, 2),
      rangeOf('a', 6, 7),
    ];
    const contents = await countRanges(client, ranges);
    expect(ranges.map((range) => contents.get(range)?.records)).toEqual([2, 4, 4, 5, 0, 2, 1]);
    for (const range of ranges)
      expect(await countRange(client, range)).toMatchObject({ ...contents.get(range) });
  }).finally(() => broker.stop());
});
