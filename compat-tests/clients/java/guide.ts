/** Runs the commands that docs/guides/connect.md shows for Kafka's tools. */
import { ok, strictEqual } from 'node:assert';
import { kafkaTool } from '../../support/apache-kafka';
import { findCodeBlocks, parseConsoleBlock } from '../../support/code-blocks';
import type { SharedBrokerSuite } from '../../support/suite';

/** The tests have only Kafka's jars, so they run the class that each script would start. */
const CLASS_BY_SCRIPT: Readonly<Record<string, string>> = {
  'kafka-topics.sh': 'org.apache.kafka.tools.TopicCommand',
  'kafka-console-producer.sh': 'org.apache.kafka.tools.ConsoleProducer',
  'kafka-console-consumer.sh': 'org.apache.kafka.tools.consumer.ConsoleConsumer',
};

/** Runs `SCRIPT ARGS` or `echo WORD | SCRIPT ARGS`, and returns the standard output. */
function runCommand(command: string): Promise<string> {
  const [, word, invocation = command] = /^echo (\w+) \| (.*)$/.exec(command) ?? [];
  const [script = '', ...args] = invocation.split(' ');
  const className = CLASS_BY_SCRIPT[script];
  ok(className, `The class of ${script} is unknown.`);
  return kafkaTool(className, args, { input: word === undefined ? '' : `${word}\n` });
}

export const guideCases: SharedBrokerSuite['cases'] = [
  {
    name: 'the commands in docs/guides/connect.md print what it shows',
    run: async ({ bootstrapServers }) => {
      const [block] = findCodeBlocks('docs/guides/connect.md', '$ kafka-topics.sh');
      const { commands, output } = parseConsoleBlock(block);
      let stdout = '';
      for (const command of commands) {
        stdout += await runCommand(command.replace('localhost:9092', bootstrapServers));
      }
      strictEqual(stdout, output);
    },
  },
];
