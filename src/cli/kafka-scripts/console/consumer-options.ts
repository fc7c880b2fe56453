/** The options that `kafka-console-consumer` and `kafka-console-share-consumer` have in common. */
import type { Properties } from '../../../settings/settings';
import { type Arguments, defineValue, type Option, UsageError } from '../arguments';
import { CONNECTION_OPTIONS } from '../connection';
import { readPropertiesOption } from '../properties';
import type { Print } from '../tool';
import {
  type ClientSyntax,
  findDeprecatedOptions,
  getRenamedPairs,
  type RenamedOption,
} from './options';

const FORMATTER_PROPERTY: RenamedOption = {
  name: 'formatter-property',
  deprecatedName: 'property',
};

/** Declares the common options. The two tools differ in the old name of `--command-config`. */
export function defineConsumerOptions(syntax: ClientSyntax): Record<string, Option> {
  return {
    ...CONNECTION_OPTIONS,
    topic: defineValue('the topic to read'),
    'max-messages': defineValue('stop after this many messages'),
    'timeout-ms': defineValue('stop if no message arrives for this long'),
    'formatter-property': defineValue('what to print, such as print.key=true; can be repeated'),
    'formatter-config': defineValue('a file with such properties'),
    formatter: defineValue('only DefaultMessageFormatter'),
    'key-deserializer': defineValue("one of Kafka's classes for strings, UUIDs and integers"),
    'value-deserializer': defineValue('the same for values'),
    'command-property': defineValue('a client setting, name=value; can be repeated'),
    property: defineValue('the old name of --formatter-property'),
    [syntax.propertyOption.deprecatedName]: defineValue('the old name of --command-property'),
    [syntax.configOption.deprecatedName]: defineValue('the old name of --command-config'),
  };
}

/** Warns of options that appear under their old name. As in Kafka, this goes to standard output. */
export async function printDeprecations(
  args: Arguments,
  syntax: ClientSyntax,
  print: Print,
): Promise<void> {
  const options = [syntax.propertyOption, syntax.configOption, FORMATTER_PROPERTY];
  for (const { name, deprecatedName } of findDeprecatedOptions(args, options)) {
    // Programs that read the messages from standard output skip this line by its exact text.
    await print(
      `Option --${deprecatedName} is deprecated and will be removed in a future version. ` +
        `Use --${name} instead.`,
    );
  }
}

/** Returns the group in `--group` or `group.id`. Throws a UsageError if the two differ. */
export function findGroupId(args: Arguments, properties: Properties): string | undefined {
  const optionValue = args.get('group');
  const propertyValue = properties.get('group.id');
  if (optionValue !== undefined && propertyValue !== undefined && optionValue !== propertyValue) {
    throw new UsageError(`--group ${optionValue} contradicts group.id=${propertyValue}`);
  }
  return optionValue ?? propertyValue;
}

/**
 * Reads the properties of the formatter. Those on the command line override those in the file.
 * Throws a UsageError if `--formatter` names any class but Kafka's default.
 */
export function readFormatterProperties(args: Arguments): Properties {
  const formatter = args.get('formatter');
  if (formatter !== undefined && !formatter.endsWith('.DefaultMessageFormatter')) {
    throw new UsageError(`ottla does not support the formatter ${formatter}`);
  }

  const deserializers = new Map<string, string>();
  for (const field of ['key', 'value']) {
    const className = args.get(`${field}-deserializer`);
    if (className !== undefined) deserializers.set(`${field}.deserializer`, className);
  }
  return new Map([
    ...readPropertiesOption(args, 'formatter-config'),
    ...deserializers,
    ...getRenamedPairs(args, FORMATTER_PROPERTY),
  ]);
}
