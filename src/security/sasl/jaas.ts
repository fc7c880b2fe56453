/**
 * Parses `sasl.jaas.config`. Kafka's format is that of Java's login modules:
 * `org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";`
 */
import { OperatorError } from '../../base/operator-error';

export interface LoginModule {
  /** The Java class. Kafka's own have no package here, for example `PlainLoginModule`. */
  readonly name: string;
  readonly options: ReadonlyMap<string, string>;
}

export const jaasSetting = (listener: string, mechanism: string): string =>
  `listener.name.${listener.toLowerCase()}.${mechanism.toLowerCase()}.sasl.jaas.config`;

/** Words start with a letter. Other values, such as numbers, must be in quotes. */
const TOKEN = new RegExp(
  [
    /(?<ignored>[\0-\x20]+|\/\*[\s\S]*?\*\/|\/.*)/,
    /"(?<double>(?:\\.|[^"\\\r\n])*)"?/,
    /'(?<single>(?:\\.|[^'\\\r\n])*)'?/,
    /(?<word>[A-Za-z_$\u00a0-\uffff][\w.$\-\u00a0-\uffff]*)/,
    /(?<symbol>[\s\S])/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'y',
);
const FLAGS = ['required', 'requisite', 'sufficient', 'optional'];

interface Token {
  /** Undefined for a symbol. */
  readonly text: string | undefined;
  readonly symbol: string | undefined;
}

/**
 * `setting` is the name of the setting, for the error message. The message contains nothing of the
 * value, because that is secret. A section of a JAAS file can have one module for each mechanism.
 * Then one of them must have the name `wanted`.
 */
export function parseJaasConfig(setting: string, text: string, wanted?: string): LoginModule {
  const invalid = (why: string): OperatorError =>
    new OperatorError(
      `${setting} is invalid: ${why}. Write it like this: ` +
        'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";',
    );
  const tokens = tokenize(text);
  const first = takeModule(tokens, invalid);
  if (tokens.length === 0) return first;
  let module = first;
  while (module.name !== wanted && tokens.length > 0) module = takeModule(tokens, invalid);
  if (module.name === wanted) return module;
  throw invalid('it contains more than one login module');
}

/** Removes the first module from the tokens. */
function takeModule(rest: Token[], invalid: (why: string) => Error): LoginModule {
  const [module, flag] = rest.splice(0, 2);
  if (module?.text === undefined) throw invalid('it does not start with a login module');
  if (!FLAGS.includes(flag?.text?.toLowerCase() ?? '')) {
    throw invalid("'required' is missing after the login module");
  }
  const options = new Map<string, string>();
  while (rest.length > 0 && rest[0]?.symbol !== ';') {
    const [key, equals, value] = rest.splice(0, 3);
    if (key?.text === undefined || equals?.symbol !== '=' || value?.text === undefined) {
      throw invalid(`option ${options.size + 1} is not of the form name="value"`);
    }
    options.set(key.text, value.text);
  }
  if (rest.shift() === undefined) throw invalid('the semicolon at the end is missing');
  return { name: module.text.replace(/^org\.apache\.kafka\.(\w+\.)*/, ''), options };
}

function tokenize(text: string): Token[] {
  return [...text.matchAll(new RegExp(TOKEN, 'gy'))].flatMap(({ groups = {} }) => {
    const { ignored, double, single, word, symbol } = groups;
    if (ignored !== undefined) return [];
    const quoted = double ?? single;
    return [{ text: quoted === undefined ? word : decodeEscapes(quoted), symbol }];
  });
}

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

/** As in Java: a letter of `ESCAPES`, an octal number, or the character itself. */
const decodeEscapes = (quoted: string): string =>
  quoted.replace(/\\([0-3]?[0-7]{1,2}|.)/g, (_all, escaped: string) =>
    /^[0-7]/.test(escaped)
      ? String.fromCharCode(Number.parseInt(escaped, 8))
      : (ESCAPES[escaped] ?? escaped),
  );
