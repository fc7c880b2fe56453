/** Prints a message as the console consumer's DefaultMessageFormatter does. */
import type { Properties } from '../../settings/settings';
import type { Received } from '../../tools/admin/subscriber';
import { UsageError } from './arguments';
import { isTrue } from './console-options';
import { ToolError } from './java-errors';

/** Only share groups count deliveries. */
export type PrintableMessage = Received & { readonly deliveryCount?: number };

type Part = Buffer | string;
type Deserializer = (bytes: Buffer) => Part;

const ofSize =
  (size: number, read: (bytes: Buffer) => number | bigint): Deserializer =>
  (bytes) => {
    if (bytes.length === size) return `${read(bytes)}`;
    throw new ToolError(`a number must have ${size} bytes, but this one has ${bytes.length}`);
  };

/** Those of `org.apache.kafka.common.serialization`. */
const DESERIALIZERS = new Map<string, Deserializer>([
  ['StringDeserializer', (bytes) => bytes.toString()],
  ['UUIDDeserializer', (bytes) => bytes.toString().toLowerCase()],
  ['ShortDeserializer', ofSize(2, (bytes) => bytes.readInt16BE())],
  ['IntegerDeserializer', ofSize(4, (bytes) => bytes.readInt32BE())],
  ['LongDeserializer', ofSize(8, (bytes) => bytes.readBigInt64BE())],
]);

/** Throws a UsageError. The function throws a ToolError if deserialization fails. */
export function formatterOf(properties: Properties): (message: PrintableMessage) => Buffer {
  const [key, value, header] = [
    deserializerOf(properties, 'key.deserializer'),
    deserializerOf(properties, 'value.deserializer'),
    deserializerOf(properties, 'headers.deserializer'),
  ];
  const betweenHeaders = properties.get('headers.separator') ?? ',';
  const all: Readonly<Record<string, (message: PrintableMessage) => Part[]>> = {
    timestamp: ({ record }) => [`${record.timestampType}:${record.exactTimestamp}`],
    partition: ({ partition }) => [`Partition:${partition}`],
    offset: ({ record }) => [`Offset:${record.offset}`],
    delivery: ({ deliveryCount }) => [`Delivery:${deliveryCount ?? 'NOT_PRESENT'}`],
    // Kafka's console consumers do not pass the leader epoch to the formatter.
    epoch: () => ['Epoch:NOT_PRESENT'],
    headers({ record }) {
      const parts = record.headers.flatMap((one) => [
        betweenHeaders,
        `${one.key}:`,
        header(one.value),
      ]);
      return parts.length > 0 ? parts.slice(1) : ['NO_HEADERS'];
    },
    key: ({ record }) => [key(record.key)],
    value: ({ record }) => [value(record.value)],
  };
  const columns = Object.entries(all)
    .filter(([name]) => isTrue(properties, `print.${name}`, name === 'value'))
    .map(([, column]) => column);
  const betweenColumns = properties.get('key.separator') ?? '\t';
  const end = properties.get('line.separator') ?? '\n';
  return (message) => {
    const parts = [...columns.flatMap((column) => [betweenColumns, ...column(message)]), end];
    return Buffer.concat(parts.slice(1).map((part) => Buffer.from(part)));
  };
}

function deserializerOf(properties: Properties, name: string): (bytes: Buffer | null) => Part {
  const forNull = Buffer.from(properties.get('null.literal') ?? 'null');
  const className = properties.get(name);
  if (!className) return (bytes) => bytes ?? forNull;
  const known = DESERIALIZERS.get(className.replace('org.apache.kafka.common.serialization.', ''));
  if (known !== undefined) return (bytes) => known(bytes ?? forNull);
  throw new UsageError(`ottla does not support the deserializer ${className}`);
}
