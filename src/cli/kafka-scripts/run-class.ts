/**
 * `kafka-run-class` starts a Java class in Kafka, and older shell scripts call tools that way.
 * ottla runs its own tool for the classes that it knows.
 */
import { invariant } from '../../base/invariant';
import { UsageError } from './arguments';
import { runTool } from './run';
import type { Tool, ToolLoaders } from './tool';

/** The keys have no package, because Kafka has moved most of these classes between releases. */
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

/** Creates the tool. It receives the list of all tools, because importing it would be a cycle. */
export function createRunClassTool(loaders: ToolLoaders): Tool {
  return {
    summary: 'runs the tool of a Java class',
    async run(args, context) {
      const [className = '', ...toolArgs] = args.positionals;
      const toolName = findToolName(className);
      const loadTool = loaders[toolName];
      invariant(loadTool !== undefined, 'Every supported class names an existing tool.');
      return runTool(toolName, loadTool(), toolArgs, context);
    },
  };
}

function findToolName(className: string): string {
  const simpleName = className.slice(className.lastIndexOf('.') + 1);
  const toolName = TOOLS_BY_CLASS.get(simpleName);
  if (toolName !== undefined) return toolName;

  const supportedClasses = [...TOOLS_BY_CLASS.keys()].join(', ');
  throw new UsageError(
    `ottla cannot run the Java class '${className}'. It supports ${supportedClasses}`,
  );
}
