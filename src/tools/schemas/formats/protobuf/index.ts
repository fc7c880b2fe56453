/** Protobuf schemas, given as the text of a .proto file or as a descriptor in base64. */
import { type DescFile, type FileRegistry, fromBinary, toBinary } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import type { ValueType } from '../../../../base/value-types';
import {
  DataError,
  type Form,
  type Roles,
  type Schema,
  SchemaError,
  type SchemaIdentity,
  type SchemaSource,
} from '../format';
import type { Json } from '../json';
import { SampleLimits } from '../sample';
import { builtInNames } from './built-in';
import { problemsReading } from './compare';
import { decodeMessage, encodeMessage, messageNamed, typeReader } from './data';
import { textOfDescriptor } from './from-descriptor';
import { Names } from './names';
import { normalize } from './normalize';
import { parseText } from './parse';
import { printText } from './print';
import { createSample } from './sample';
import { descriptorOf, OWN_PATH, registryOf } from './to-descriptor';
import type { File } from './tree';

/** No .proto file matches this, because each statement has a semicolon or braces. */
const BASE64 = /^[A-Za-z\d+/]+={0,2}$/;
/** The normalized text and the descriptor have the full name wherever the text has a short one. */
const MAX_LENGTH_OF_FULL_NAMES = 16 * 1024 * 1024;

export function parseProtobuf({ text, references }: SchemaSource): Schema {
  const files = new Map<string, File>();
  const namesWith = (file: File) => new Names(new Map(files).set(OWN_PATH, file), builtInNames());
  for (const reference of references) {
    try {
      files.set(reference.name, fileOf(reference.text, namesWith));
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      throw new SchemaError(`The reference ${reference.name} is not valid. ${error.message}`);
    }
  }
  return new ProtobufSchema(fileOf(text, namesWith), namesWith);
}

function fileOf(text: string, namesWith: (file: File) => Names): File {
  if (!BASE64.test(text.trim())) return parseText(text);
  try {
    const proto = fromBinary(FileDescriptorProtoSchema, Buffer.from(text, 'base64'));
    if (proto.name + proto.package + proto.syntax === '' && proto.messageType.length === 0) {
      throw new SchemaError('It has neither a name nor a message.');
    }
    // The file may define the custom options that it uses, so it is first read without them.
    let registry: FileRegistry | undefined;
    const lazyRegistry = () => {
      registry ??= registryOf(namesWith(parseText(textOfDescriptor(proto))));
      return registry;
    };
    return { ...parseText(textOfDescriptor(proto, lazyRegistry)), confluentError: undefined };
  } catch (error) {
    const reason = (error as Error).message.replace(/^At line.*?, the|\.$/g, '').trim();
    throw new SchemaError(`The schema is neither a .proto file nor a valid descriptor: ${reason}.`);
  }
}

class ProtobufSchema implements Schema {
  readonly names: Names;
  readonly #normalized: File;
  #registry: FileRegistry | undefined;
  #typeReader: Schema['typeOf'] | undefined;

  constructor(
    readonly file: File,
    private readonly namesWith: (file: File) => Names,
  ) {
    this.names = namesWith(file);
    this.#normalized = normalize(file, this.names);
    if (this.names.foundLength > MAX_LENGTH_OF_FULL_NAMES) {
      throw new SchemaError('The fully qualified names in the schema are too long in total.');
    }
  }

  print(form: Form): string {
    if (form === 'normalized') {
      // Never return a schema that cannot be parsed. The entry of a map in a oneof would give one.
      const text = printText(this.#normalized);
      const file = parseText(text);
      normalize(file, this.namesWith(file));
      return text;
    }
    if (form !== 'serialized') return printText(this.file, form !== 'ignore_extensions');
    this.#registry ??= registryOf(this.names);
    const proto = descriptorOf(OWN_PATH, this.names, this.#registry);
    return Buffer.from(toBinary(FileDescriptorProtoSchema, proto)).toString('base64');
  }

  identify(form: Form): SchemaIdentity {
    if (this.file.confluentError !== undefined) throw new SchemaError(this.file.confluentError);
    const text = this.print(form);
    return { text, identity: text };
  }

  problemsReading(writer: this, roles: Roles) {
    return problemsReading(this, writer, roles);
  }

  decode(payload: Buffer): string {
    return decodeMessage(...this.#descriptors(), payload);
  }

  typeOf(payload: Buffer): ValueType {
    this.#typeReader ??= typeReader(...this.#descriptors());
    return this.#typeReader(payload);
  }

  encode(value: Json, message?: string): Buffer {
    return encodeMessage(...this.#descriptors(), value, message);
  }

  sample(message?: string): Json | undefined {
    const [, file] = this.#descriptors();
    return createSample(messageNamed(file, message), new SampleLimits());
  }

  #descriptors(): [FileRegistry, DescFile] {
    try {
      this.#registry ??= registryOf(this.names);
    } catch (error) {
      throw error instanceof SchemaError ? new DataError(error.message) : error;
    }
    return [this.#registry, this.#registry.getFile(OWN_PATH) as DescFile];
  }
}
