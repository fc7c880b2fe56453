/**
 * Reads the JAAS file that a variable such as KAFKA_OPTS names. Setups for Apache Kafka keep the
 * SASL logins of brokers and tools there, in sections like `KafkaClient { Module required …; };`.
 */
import { readFileSync } from 'node:fs';
import { errorMessage } from '../../base/system-error';
import type { Properties } from '../../settings/settings';
import { ExitError, USAGE } from './output';

type Variables = Readonly<Record<string, string | undefined>>;

interface JaasSection {
  /** The prefix of a section such as `internal.KafkaServer`. */
  readonly listener: string | undefined;
  /** The login modules, in the form of `sasl.jaas.config`. */
  readonly login: string;
}

/** Java gets the options of these variables in this order. The last `-D` for a name wins. */
const JAVA_VARIABLES = `JAVA_TOOL_OPTIONS KAFKA_HEAP_OPTS KAFKA_JVM_PERFORMANCE_OPTS KAFKA_JMX_OPTS
  KAFKA_LOG4J_OPTS KAFKA_OPTS EXTRA_ARGS`.split(/\s+/);
/** Captures the path, which can follow `==`, a quote or `file:`. */
const JAAS_OPTION = /-Djava\.security\.auth\.login\.config=+["']?(?:file:)?([^\s"']+)/g;
/** Matches a string in double quotes, in which a backslash escapes the next character. */
const STRING = /"(?:\\.|[^"\\])*"/.source;
/** Captures strings, so that `//` in a password or URL does not start a comment. */
const STRING_OR_COMMENT = new RegExp(String.raw`(${STRING})|//.*|/\*[\s\S]*?\*/`, 'g');
/** The body of a section ends at the first `}` outside of a string. */
const SECTION = new RegExp(
  String.raw`(?:(?<listener>[\w-]+)\.)?(?<name>\w+)\s*\{(?<body>(?:${STRING}|[^"}])*)\}`,
  'g',
);
/** A login module ends at the first `;` outside of a string. */
const LOGIN_MODULE = new RegExp(`(?:${STRING}|[^";])+;`, 'g');
const SYSTEM_PROPERTY = /(?:^|\s)-D([^\s=]+)=(\S*)/g;
const PLACEHOLDER = /\$\{([^{}:]+)\}/g;

/** Returns the path of the JAAS file, if the options for Java in these variables name one. */
export function findJaasPath(variables: Variables): string | undefined {
  const matches = [...joinJavaOptions(variables).matchAll(JAAS_OPTION)];
  return matches.at(-1)?.[1];
}

/** Returns the name of the variable from which `findJaasPath` takes the path. */
export function findJaasVariable(variables: Variables): string | undefined {
  return JAVA_VARIABLES.filter((name) => variables[name]?.match(JAAS_OPTION)).at(-1);
}

/**
 * Returns the sections `name` and `<listener>.name` of a JAAS file. Throws ExitError if one of them
 * uses a system property that the variables do not define.
 */
export function parseJaasSections(text: string, name: string, variables: Variables): JaasSection[] {
  const sections: JaasSection[] = [];
  const textWithoutComments = text.replace(STRING_OR_COMMENT, '$1');
  for (const { groups } of textWithoutComments.matchAll(SECTION)) {
    if (groups?.name !== name) continue;
    const modules = groups.body?.match(LOGIN_MODULE) ?? [];
    const login = modules.map((module) => module.trim()).join(' ');
    sections.push({ listener: groups.listener, login: expandSystemProperties(login, variables) });
  }
  return sections;
}

/**
 * Gives a SASL client without `sasl.jaas.config` the section `KafkaClient`, as Java does. Throws
 * ExitError if the file is unreadable, or if that section uses an undefined system property.
 */
export function addJaasLogin(properties: Properties, variables: Variables): Properties {
  const path = findJaasPath(variables);
  const usesSasl = /sasl/i.test(properties.get('security.protocol') ?? '');
  if (path === undefined || !usesSasl || properties.has('sasl.jaas.config')) return properties;

  const [section] = parseJaasSections(readJaasFile(path), 'KafkaClient', variables);
  return section ? new Map(properties).set('sasl.jaas.config', section.login) : properties;
}

function readJaasFile(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw new ExitError(USAGE, `ottla: cannot read the JAAS file ${path}: ${errorMessage(error)}`);
  }
}

/** Replaces `${name}` with the value of the option `-Dname=value`, as Java does. */
function expandSystemProperties(login: string, variables: Variables): string {
  const matches = joinJavaOptions(variables).matchAll(SYSTEM_PROPERTY);
  const systemProperties = new Map(Array.from(matches, ([, name, value]) => [name, value]));
  return login.replace(PLACEHOLDER, (placeholder, name: string) => {
    const value = systemProperties.get(name);
    if (value === undefined) {
      // Inside a longer value, the name can be a part of a password.
      const problem = login.includes(`"${placeholder}"`)
        ? `the JAAS file has ${placeholder}: add -D${name}=…`
        : `a value in the JAAS file has a placeholder: for each \${…}, add -D with its name`;
      throw new ExitError(USAGE, `ottla: ${problem} to KAFKA_OPTS.`);
    }
    // The value becomes part of a quoted string.
    return value.replace(/["\\]/g, '\\$&');
  });
}

function joinJavaOptions(variables: Variables): string {
  return JAVA_VARIABLES.map((name) => variables[name]).join(' ');
}
