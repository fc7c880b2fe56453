/**
 * Clients of both protocols send random requests, whether or not the protocol allows them. After
 * each one, the scenario checks that no invariant has failed, that no partition has two owners, and
 * that a compacted log gives the same group.
 */
import fc from 'fast-check';
import { ConsumerStory } from '../support/consumer-story';

/** One choice from each list of alternatives, joined by spaces. */
const line = (...parts: readonly string[]) =>
  fc
    .tuple(...parts.map((part) => fc.constantFrom(...part.split('|'))))
    .map((words) => words.join(' '));

const IDENTITY = '||||instance=i|instance=j|id=A|id=X-1|id=';
const OWNS = '|||owns=|owns=t:0+1|owns=t:3+9';
const input = fc.oneof(
  line('A|B|C', 'enters', IDENTITY, '||topics=|topics=t,u|regex=.|rack=odd|assignor=range'),
  line('A|B|C|X', 'pings|confirms|confirms', OWNS, '||||topics=u|regex=|regex=t|instance=i'),
  line('A|B|C|X', 'exits|exits temporarily|leaves|deletes|commits t:0'),
  line('X|Y|X|Y|A', 'joins', IDENTITY, OWNS, '|||version=9|topics=u|protocol=other'),
  line('X|Y', 'beats|syncs|syncs X=t:0+1 Y=t:1+2+9'),
  line('time 6s|time 16s|time 31s|coordinator restarts|topic t 6|topic u 2|topic u deleted'),
);

/** More than half a session timeout, in which only Z sends heartbeats. */
const WAIT = ['Z confirms', 'Z confirms', 'time 25s'];

test('whatever clients send, the last member of a group gets all partitions', async () => {
  const inputs = fc.array(input, { minLength: 30, maxLength: 30 });
  const property = fc.asyncProperty(inputs, fc.boolean(), async (lines, hasInterval) => {
    const { runInput } = new ConsumerStory();
    if (hasInterval) await runInput('set group.consumer.assignment.interval.ms=1000');
    for (const text of lines) await runInput(text);
    for (const text of ['topic t 6', 'Z enters', ...WAIT, ...WAIT]) await runInput(text);
    expect((await runInput('Z enters'))[0]).toContain('gets t:0+1+2+3+4+5');
  });
  await fc.assert(property, { numRuns: 25 });
});
