/** Rejects unknown options of `startBroker` and `startCluster`, and suggests the right ones. */
import { closest } from '../base/closest';

/** The compiler checks that such a table contains all options, and no others. */
export type OptionNames<Options> = Readonly<Record<keyof Options, true>>;

/** Words from other libraries, and the options that they stand for here. */
const SYNONYMS: readonly (readonly [RegExp, string])[] = [
  [/conf|propert|^set$|^env/i, 'settings'],
  [/dir|folder|path|^data/i, 'dataFolder'],
  [/^(nodes|size|count)$/, 'brokers'],
  [/^(id|brokerId)$/, 'nodeId'],
  [/^(log|debug|verbose)/, 'logLevel'],
  [/^ssl$/, 'tls'],
  [/sasl|auth/i, 'users'],
  [/^name$/, 'topic'],
];

/** `owner` names the function or object in the message. Throws a TypeError. */
export function checkOptions(owner: string, options: unknown, names: object): void {
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    throw new TypeError(`${owner} needs an object with options, not ${JSON.stringify(options)}.`);
  }
  const known = Object.keys(names);
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  throw new TypeError(
    `${owner} has no option '${unknown}'. Did you mean ${suggestion(unknown, known)}? ` +
      `The options are ${known.join(', ')}.`,
  );
}

function suggestion(name: string, known: readonly string[]): string {
  if (name.includes('.')) return `settings: { '${name}': … }`;
  const synonym = SYNONYMS.find(([words, option]) => words.test(name) && known.includes(option));
  if (synonym !== undefined) return `'${synonym[1]}'`;
  if (/^(brokers|nodes|controllers)$/.test(name)) return 'startCluster({ brokers })';
  if (/replica/i.test(name)) return "the broker setting 'default.replication.factor'";
  if (/partitions/i.test(name) && known.includes('topics'))
    return 'topics: [{ topic, partitions }]';
  return `'${closest(name, known)}'`;
}
