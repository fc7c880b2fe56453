/** `kafka-run-class`, for the classes of those tools that ottla has. Older scripts call it. */
import { UsageError } from './arguments';
import { runTool } from './run';
import type { Tool } from './tool';

/** Without the package, because Kafka has moved most of these classes. */
const TOOLS_BY_CLASS = new Map([
  ['AclCommand', 'kafka-acls'],
  ['BrokerApiVersionsCommand', 'kafka-broker-api-versions'],
  ['ConfigCommand', 'kafka-configs'],
  ['ConsoleConsumer', 'kafka-console-consumer'],
  ['ConsoleProducer', 'kafka-console-producer'],
  ['ConsoleShareConsumer', 'kafka-console-share-consumer'],
  ['ConsumerGroupCommand', 'kafka-consumer-groups'],
  ['FeatureCommand', 'kafka-features'],
  ['GetOffsetShell', 'kafka-get-offsets'],
  ['ShareGroupCommand', 'kafka-share-groups'],
  ['StreamsGroupCommand', 'kafka-streams-groups'],
  ['TopicCommand', 'kafka-topics'],
]);

export const runClass = (tools: Readonly<Record<string, () => Tool>>): Tool => ({
  summary: 'runs the tool of a Java class',
  async run({ positionals: [className = '', ...rest] }, context) {
    const name = TOOLS_BY_CLASS.get(className.replace(/.*\./, '')) ?? '';
    const load = tools[name];
    if (load !== undefined) return runTool(name, load(), rest, context);
    const known = [...TOOLS_BY_CLASS.keys()].join(', ');
    throw new UsageError(`ottla cannot run the Java class '${className}'. It supports ${known}`);
  },
});
