/**
 * Lets messages name helpers, options and durations as the reader's programming language does:
 * `waitForIdle()` in Node.js is `wait_for_idle()` in Python. Such a message is a function:
 *
 *     throw new OperatorError((language) => `Call ${language.formatName('waitForIdle')}().`);
 *
 * The control port calls it with the language of the request. Everything else in the message, such
 * as a topic or a value of the user, never passes through a `Language`.
 */

/** A message, or a part of one. A string is the same in all languages. */
export type Text = string | ((language: Language) => string);

/** The helpers that wait for idle. Java has a different class for the options of each. */
export type IdleHelper = 'waitForIdle' | 'expectMessages';

/** How one language spells the API. All names are passed as they are in Node.js. */
export interface Language {
  /** Formats the name of a helper or an option. */
  formatName(name: string): string;
  /** Formats the path to a field of a helper's parameter, such as `options.timeout`. */
  formatField(parameter: string, field: string): string;
  /** Formats an option as the last argument of a call, such as `{ members: 2 }`. */
  formatOptionArgument(option: string, value: number): string;
  /** Formats a duration with the unit that the helpers take. */
  formatDuration(durationMs: number): string;
  /** Formats the options with which a test has injected a fault or a hold. */
  formatFault(fault: object): string;
  /** Refers to an option of a wait for idle, as in `the option ignoreGroups`. */
  formatIdleOption(helper: IdleHelper, option: string): string;
  /** Formats the empty option `groups`, which turns a wait for idle off. */
  formatNoGroups(helper: IdleHelper): string;
}

export const NODE: Language = {
  formatName: (name) => name,
  formatField: (parameter, field) => `${parameter}.${field}`,
  formatOptionArgument: (option, value) => `{ ${option}: ${value} }`,
  formatDuration: (durationMs) => `${durationMs} ms`,
  formatFault: (fault) => JSON.stringify(fault),
  formatIdleOption: (_helper, option) => `the option ${option}`,
  formatNoGroups: (helper) =>
    helper === 'waitForIdle'
      ? 'groups: []'
      : "groups: [] in the assertion's options, which for a matcher follow the pattern or {}",
};

/** Python takes the fields of these parameters as keyword arguments. */
const KEYWORD_PARAMETERS = ['options', 'fault', 'filter'];
const FAULT_DURATIONS = ['latency', 'throttle'];

const PYTHON: Language = {
  formatName: toPythonName,
  formatField(parameter, field) {
    const name = toPythonName(field);
    return KEYWORD_PARAMETERS.includes(parameter) ? name : `${parameter}.${name}`;
  },
  formatOptionArgument: (option, value) => `${toPythonName(option)}=${value}`,
  formatDuration: (durationMs) => `${durationMs / 1000} s`,
  formatFault(fault) {
    // The field `hold` comes from the helper `hold()`, and not from the test.
    const keywordArguments = Object.entries(fault)
      .filter(([name, value]) => name !== 'hold' && value !== undefined)
      .map(([name, value]) => `${toPythonName(name)}=${toPythonFaultValue(name, value)}`);
    return `(${keywordArguments.join(', ')})`;
  },
  formatIdleOption: (_helper, option) => `the option ${toPythonName(option)}`,
  formatNoGroups: () => 'groups=[]',
};

const JAVA_OPTION_CLASSES = { waitForIdle: 'Idle', expectMessages: 'Where' };

/** Java has the names of Node.js, but its options are methods of other classes. */
const JAVA: Language = {
  ...NODE,
  formatOptionArgument: (_option, value) => String(value),
  formatIdleOption(helper, option) {
    const parameters = option === 'allowNoInput' ? '' : '...';
    return `new ${JAVA_OPTION_CLASSES[helper]}().${option}(${parameters})`;
  },
  formatNoGroups: (helper) => `new ${JAVA_OPTION_CLASSES[helper]}().groups()`,
};

/** The languages by the names with which callers choose them. */
export const LANGUAGES: ReadonlyMap<string, Language> = new Map([
  ['node', NODE],
  ['python', PYTHON],
  ['java', JAVA],
]);

let outputLanguage = NODE;

/** Sets the language of what this process prints, for a broker that a test runs as its child. */
export function setOutputLanguage(language: Language): void {
  outputLanguage = language;
}

/** Formats a warning or an error that this process prints, outside of any request. */
export function formatOutput(text: Text): string {
  return formatText(text, outputLanguage);
}

/** Formats a message in a language, by default for Node.js. */
export function formatText(text: Text, language = NODE): string {
  return typeof text === 'string' ? text : text(language);
}

/** Shows the call of a helper, such as `waitForMessages('orders', 2)`. */
export function describeCall(helper: string, ...args: (string | number)[]): Text {
  const literals = args.map((value) => (typeof value === 'string' ? `'${value}'` : value));
  return (language) => `${language.formatName(helper)}(${literals.join(', ')})`;
}

/** Puts a name in single quotes, with escapes that are valid in all three languages. */
function toLiteral(name: string): string {
  return `'${JSON.stringify(name).slice(1, -1).replaceAll("'", "\\'")}'`;
}

function toPythonName(name: string): string {
  // `from` is a keyword in Python.
  if (name === 'from') return 'from_offsets';
  return name.replace(/[A-Z]/g, (capital) => `_${capital.toLowerCase()}`);
}

function toPythonFaultValue(option: string, value: string | number | boolean): string {
  if (typeof value === 'string') return toLiteral(value);
  if (typeof value === 'boolean') return value ? 'True' : 'False';
  return String(FAULT_DURATIONS.includes(option) ? value / 1000 : value);
}
