/** Guesses what a user meant by an unknown option, for the "Did you mean" in the error. */
import { closest, editDistance } from '../../base/closest';

/** Patterns for the option names of other libraries, and their equivalents here. */
const SYNONYMS = [
  { pattern: /conf|propert|^set$|^env/i, option: 'settings' },
  { pattern: /dir|folder|path|^data/i, option: 'dataDir' },
  { pattern: /^(brokers|size|count)$/, option: 'nodes' },
  { pattern: /^(id|brokerId)$/, option: 'nodeId' },
  { pattern: /^(log|debug|verbose)/, option: 'logLevel' },
  { pattern: /^ssl$/, option: 'tls' },
  { pattern: /sasl|auth/i, option: 'users' },
  { pattern: /^name$/, option: 'topic' },
  { pattern: /timeout/i, option: 'waitTimeout' },
];

/** Returns a quoted option or a short piece of code, or undefined if nothing is similar. */
export function suggestOption(name: string, validNames: readonly string[]): string | undefined {
  const hasSettings = validNames.includes('settings');
  // Only Kafka's settings have dots in their names.
  if (hasSettings && name.includes('.')) return `settings: { '${name}': … }`;

  const synonym = SYNONYMS.find(
    ({ pattern, option }) => pattern.test(name) && validNames.includes(option),
  );
  if (synonym !== undefined) return `'${synonym.option}'`;

  // These names have no equivalent among the valid options, so the advice points elsewhere.
  if (hasSettings) {
    if (name === 'brokers') return 'startCluster({ nodes })';
    if (/replica/i.test(name)) return "the broker setting 'default.replication.factor'";
    if (/partitions/i.test(name) && validNames.includes('topics')) {
      return 'topics: [{ topic, partitions }]';
    }
  }

  const candidate = closest(name, validNames);
  return isSimilar(name.toLowerCase(), candidate.toLowerCase()) ? `'${candidate}'` : undefined;
}

/** Whether the name is a prefix of the candidate, or at least half of its letters are right. */
function isSimilar(name: string, candidate: string): boolean {
  const maxEdits = Math.max(name.length, candidate.length) / 2;
  return candidate.startsWith(name) || editDistance(name, candidate) <= maxEdits;
}
