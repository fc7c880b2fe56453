/** Reads the JAAS file that the options of Java name, for a broker or for a tool. */
import { readFileSync } from 'node:fs';
import type { Properties } from '../../settings/settings';
import { ExitError, USAGE } from './output';

type Variables = Readonly<Record<string, string | undefined>>;

const javaOptionsOf = ({ KAFKA_OPTS, EXTRA_ARGS, JAVA_TOOL_OPTIONS }: Variables): string =>
  [KAFKA_OPTS, EXTRA_ARGS, JAVA_TOOL_OPTIONS].join(' ');

export const jaasPathOf = (variables: Variables): string | undefined =>
  /-Djava\.security\.auth\.login\.config=+["']?(?:file:)?([^\s"']+)/.exec(
    javaOptionsOf(variables),
  )?.[1];

/**
 * The sections `name` and `<listener>.name`. `login` has the form of `sasl.jaas.config`. Throws
 * ExitError.
 */
export function jaasSections(text: string, name: string, variables: Variables) {
  const quotedOrComment = /("(?:\\.|[^"\\])*")|\/\/.*|\/\*[\s\S]*?\*\//g;
  const sections = text
    .replace(quotedOrComment, '$1')
    .matchAll(/(?:([\w-]+)\.)?(\w+)\s*\{((?:"(?:\\.|[^"\\])*"|[^"}])*)\}/g);
  return [...sections]
    .filter(([, , found]) => found === name)
    .map(([, listener, , body = '']) => {
      const modules: string[] = body.match(/(?:"(?:\\.|[^"\\])*"|[^";])+;/g) ?? [];
      const login = modules.map((module) => module.trim()).join(' ');
      return { listener, login: withSystemProperties(login, javaOptionsOf(variables)) };
    });
}

/** Without `sasl.jaas.config`, Java uses the section KafkaClient of the file in KAFKA_OPTS. */
export function withJaasLogin(properties: Properties, env: Variables): Properties {
  const path = jaasPathOf(env);
  const usesSasl = /sasl/i.test(properties.get('security.protocol') ?? '');
  if (path === undefined || !usesSasl || properties.has('sasl.jaas.config')) return properties;
  const [section] = jaasSections(readFileSync(path, 'utf8'), 'KafkaClient', env);
  return section ? new Map([...properties, ['sasl.jaas.config', section.login]]) : properties;
}

/** In a JAAS file, Java replaces `${name}` with the value of the option `-Dname=value`. */
function withSystemProperties(login: string, javaOptions: string): string {
  const options = javaOptions.matchAll(/(?:^|\s)-D([^\s=]+)=(\S*)/g);
  const values = new Map([...options].map(([, name, value]) => [name, value]));
  return login.replace(/\$\{([^{}:]+)\}/g, (all, name: string) => {
    const value = values.get(name);
    if (value !== undefined) return value.replace(/["\\]/g, '\\$&');
    throw new ExitError(USAGE, `ottla: the JAAS file has ${all}: add -D${name}=… to KAFKA_OPTS.`);
  });
}
