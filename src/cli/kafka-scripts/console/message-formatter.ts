/**
 * Formats messages for the console consumers as Kafka's DefaultMessageFormatter does. The result
 * is a buffer, because keys and values without a deserializer must reach the output unchanged.
 */
import type { Properties } from '../../../settings/settings';
import type { ReceivedRecord } from '../../../tools/admin/subscriber';
import { UsageError } from '../arguments';
import { ToolError } from '../java-errors';
import { getBooleanProperty } from '../properties';

export interface PrintableMessage extends ReceivedRecord {
  /** Only share groups count deliveries. */
  readonly deliveryCount?: number;
}

/** Returns the output for a message. Throws a ToolError if the message cannot be deserialized. */
export type Formatter = (message: PrintableMessage) => Buffer;

type Chunk = Buffer | string;
type Deserializer = (bytes: Buffer) => Chunk;
type FieldFormatter = (message: PrintableMessage) => Chunk;

const DESERIALIZER_PACKAGE = 'org.apache.kafka.common.serialization.';
const DESERIALIZERS = new Map<string, Deserializer>([
  ['StringDeserializer', (bytes) => bytes.toString()],
  ['UUIDDeserializer', (bytes) => bytes.toString().toLowerCase()],
  ['ShortDeserializer', (bytes) => String(requireLength(bytes, 2).readInt16BE())],
  ['IntegerDeserializer', (bytes) => String(requireLength(bytes, 4).readInt32BE())],
  ['LongDeserializer', (bytes) => String(requireLength(bytes, 8).readBigInt64BE())],
]);

/**
 * Creates the formatter for properties such as `print.key` and `key.separator`. By default, it
 * prints only the value. Throws a UsageError if a property names an unsupported deserializer.
 */
export function createFormatter(properties: Properties): Formatter {
  const fieldFormatters: FieldFormatter[] = [];
  for (const [field, formatField] of Object.entries(createFieldFormatters(properties))) {
    const isPrintedByDefault = field === 'value';
    const isPrinted = getBooleanProperty(properties, `print.${field}`) ?? isPrintedByDefault;
    if (isPrinted) fieldFormatters.push(formatField);
  }

  // Despite its name, this property separates all fields.
  const fieldSeparator = properties.get('key.separator') ?? '\t';
  const lineSeparator = properties.get('line.separator') ?? '\n';
  return (message) => {
    const chunks: Chunk[] = [];
    for (const [index, formatField] of fieldFormatters.entries()) {
      const isLast = index === fieldFormatters.length - 1;
      chunks.push(formatField(message), isLast ? lineSeparator : fieldSeparator);
    }
    return concatChunks(chunks);
  };
}

/** Returns a formatter for each field that `print.*` can enable, in the order of the output. */
function createFieldFormatters(properties: Properties): Record<string, FieldFormatter> {
  const deserializeKey = createDeserializer(properties, 'key.deserializer');
  const deserializeValue = createDeserializer(properties, 'value.deserializer');
  return {
    timestamp: ({ record }) => `${record.timestampType}:${record.exactTimestamp}`,
    partition: ({ partition }) => `Partition:${partition}`,
    offset: ({ record }) => `Offset:${record.offset}`,
    delivery: ({ deliveryCount }) => `Delivery:${deliveryCount ?? 'NOT_PRESENT'}`,
    // Kafka's console consumers do not pass the leader epoch to the formatter.
    epoch: () => 'Epoch:NOT_PRESENT',
    headers: createHeadersFormatter(properties),
    key: ({ record }) => deserializeKey(record.key),
    value: ({ record }) => deserializeValue(record.value),
  };
}

function createHeadersFormatter(properties: Properties): FieldFormatter {
  const deserialize = createDeserializer(properties, 'headers.deserializer');
  const separator = properties.get('headers.separator') ?? ',';
  return ({ record }) => {
    const chunks: Chunk[] = [];
    for (const { key, value } of record.headers) {
      if (chunks.length > 0) chunks.push(separator);
      chunks.push(`${key}:`, deserialize(value));
    }
    return chunks.length > 0 ? concatChunks(chunks) : 'NO_HEADERS';
  };
}

/** As in Kafka, `null.literal` replaces a null before the deserializer runs. */
function createDeserializer(
  properties: Properties,
  property: string,
): (bytes: Buffer | null) => Chunk {
  const nullLiteral = Buffer.from(properties.get('null.literal') ?? 'null');
  const className = properties.get(property);
  if (!className) return (bytes) => bytes ?? nullLiteral;

  const deserialize = DESERIALIZERS.get(className.replace(DESERIALIZER_PACKAGE, ''));
  if (deserialize === undefined) {
    throw new UsageError(`ottla does not support the deserializer ${className}`);
  }
  return (bytes) => deserialize(bytes ?? nullLiteral);
}

function requireLength(bytes: Buffer, length: number): Buffer {
  if (bytes.length === length) return bytes;
  throw new ToolError(`a number must have ${length} bytes, but this one has ${bytes.length}`);
}

function concatChunks(chunks: readonly Chunk[]): Buffer {
  return Buffer.concat(chunks.map((chunk) => Buffer.from(chunk)));
}
