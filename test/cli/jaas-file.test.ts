import { addJaasLogin, findJaasPath, parseJaasSections } from '../../src/cli/shared/jaas-file';

const formatOptions = (value: string) =>
  `-Djava.security.auth.login.config=/${value} -Duser=${value}`;

test.each([
  { KAFKA_OPTS: `${formatOptions('old')} ${formatOptions('new')}` },
  { JAVA_TOOL_OPTIONS: formatOptions('old'), KAFKA_OPTS: formatOptions('new') },
  { JAVA_TOOL_OPTIONS: formatOptions('old'), KAFKA_HEAP_OPTS: formatOptions('new') },
  { KAFKA_JVM_PERFORMANCE_OPTS: formatOptions('old'), KAFKA_JMX_OPTS: formatOptions('new') },
  { KAFKA_JMX_OPTS: formatOptions('old'), KAFKA_OPTS: formatOptions('new') },
  { KAFKA_OPTS: formatOptions('old'), EXTRA_ARGS: formatOptions('new') },
])('the last -D sets both the path and a placeholder: %j', (variables) => {
  const text = `KafkaClient { Module required username="\${user}"; };`;
  const [section] = parseJaasSections(text, 'KafkaClient', variables);
  expect(section?.login).toBe('Module required username="new";');
  expect(findJaasPath(variables)).toBe('/new');
});

test('the error for an unreadable JAAS file names it', () => {
  const properties = new Map([['security.protocol', 'SASL_PLAINTEXT']]);
  expect(() => addJaasLogin(properties, { KAFKA_OPTS: formatOptions('absent') })).toThrow(
    'cannot read the JAAS file /absent',
  );
});
