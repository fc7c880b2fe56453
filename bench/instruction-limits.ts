/** Decides which instruction counts make `npm run bench -- --instructions` fail. */

/** Instructions, by the name of the request or start. */
export type Counts = Readonly<Record<string, number>>;

/** The suffix for requests to a broker whose console is enabled but not open in a browser. */
export const WITH_CONSOLE = ', with the console';

/** A count may exceed its record by this share, and the console may add as much to a request. */
const MAX_GROWTH = 0.05;

export interface Verdict {
  readonly text: string;
  readonly hasFailed: boolean;
}

/** A count without a record fails, and so does one that could not be read. */
export function checkCounts(counts: Counts, recorded: Counts): readonly Verdict[] {
  return Object.entries(counts).map(([name, count]) => {
    const plain = name.endsWith(WITH_CONSOLE) ? counts[name.replace(WITH_CONSOLE, '')] : undefined;
    const changes = [{ growth: count / (recorded[name] ?? Number.NaN) - 1, to: 'its record' }];
    if (plain !== undefined) changes.push({ growth: count / plain - 1, to: 'no console' });
    const hasFailed = !(count > 0 && changes.every(({ growth }) => growth <= MAX_GROWTH));
    const told = changes.map(({ growth, to }) => `${percent(growth)} against ${to}`).join(', ');
    const figures = `${name}: ${count.toLocaleString('en')} instructions, ${told}`;
    return { text: `${hasFailed ? 'FAILED' : 'ok    '} ${figures}`, hasFailed };
  });
}

const percent = (share: number): string => `${share < 0 ? '' : '+'}${(100 * share).toFixed(1)} %`;
