/**
 * The entry point of the Protobuf format. It implements the `Schema` interface of all formats.
 * Printing and comparing work on the syntax tree. Records need descriptors, which are built on
 * first use, because the schema registry also accepts files that have no valid descriptor. In the
 * code, `registry` means the Protobuf library's set of linked descriptors.
 */
import {
  type DescFile,
  type DescMessage,
  type FileRegistry,
  fromBinary,
  toBinary,
} from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
import { InvariantError, invariant } from '../../../../base/invariant';
import { errorMessage } from '../../../../base/system-error';
import type { ValueType } from '../../../../base/value-types';
import {
  DataError,
  type Form,
  type Incompatibility,
  type Roles,
  type Schema,
  SchemaError,
  type SchemaIdentity,
  type SchemaSource,
} from '../format';
import type { Json } from '../json';
import { SampleLimits } from '../sample';
import { loadBuiltInNames } from './built-in';
import { findIncompatibilities } from './compare';
import { decode } from './decode';
import { encode } from './encode';
import { printDescriptor } from './from-descriptor';
import { encodeIndexes, selectMessage, splitPayload } from './message-indexes';
import { Names } from './names';
import { normalizeFile } from './normalize';
import { parseFile } from './parse';
import { printFile, printFileWithoutExtensions } from './print';
import { createSample } from './sample';
import { buildDescriptor, buildRegistry, MAIN_FILE_PATH } from './to-descriptor';
import type { File } from './tree';
import { buildValueTypes } from './value-type';

/** No .proto file matches this, because each statement has a semicolon or braces. */
const BASE64 = /^[A-Za-z\d+/]+={0,2}$/;
/** Matches how `Scanner.failExpecting` starts a message, as in `At line 1, column 2, the`. */
const ERROR_LOCATION = /^At line.*?, the/;
const FINAL_PERIOD = /\.$/;
/** Limits how much a schema grows when normalizing or serializing it expands its short names. */
const MAX_LENGTH_OF_FULL_NAMES = 16 * 1024 * 1024;

/** The files that a schema refers to, by import path. */
type References = ReadonlyMap<string, File>;

/**
 * Parses a schema and its references. Each is the text of a .proto file, or a descriptor in base64.
 * Throws a SchemaError if one of them is not valid.
 */
export function parseProtobuf(source: SchemaSource): Schema {
  const references = new Map<string, File>();
  for (const { name, text } of source.references) {
    try {
      references.set(name, parseTextOrDescriptor(text, references));
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      throw new SchemaError(`The reference ${name} is not valid. ${error.message}`);
    }
  }
  return new ProtobufSchema(parseTextOrDescriptor(source.text, references), references);
}

function parseTextOrDescriptor(text: string, references: References): File {
  if (!BASE64.test(text.trim())) return parseFile(text);
  try {
    return parseDescriptor(Buffer.from(text, 'base64'), references);
  } catch (error) {
    // The library has no error class for malformed bytes, so only ottla's own bugs stand out.
    if (error instanceof InvariantError) throw error;
    // A location would refer to generated text, which the user has never seen.
    const reason = errorMessage(error).replace(ERROR_LOCATION, '').replace(FINAL_PERIOD, '').trim();
    throw new SchemaError(`The schema is neither a .proto file nor a valid descriptor: ${reason}.`);
  }
}

function parseDescriptor(bytes: Buffer, references: References): File {
  const proto = fromBinary(FileDescriptorProtoSchema, bytes);
  const hasHeader = proto.name !== '' || proto.package !== '' || proto.syntax !== '';
  if (!hasHeader && proto.messageType.length === 0) {
    throw new SchemaError('It has neither a name nor a message.');
  }

  // The file may define the custom options that it uses, so it is first read without them.
  let registry: FileRegistry | undefined;
  const loadRegistry = (): FileRegistry => {
    registry ??= buildRegistry(collectNames(parseFile(printDescriptor(proto)), references));
    return registry;
  };
  const file = parseFile(printDescriptor(proto, loadRegistry));
  // The restrictions of Confluent's parser apply only to text.
  return { ...file, confluentError: undefined };
}

function collectNames(mainFile: File, references: References): Names {
  const files = new Map(references);
  files.set(MAIN_FILE_PATH, mainFile);
  return new Names(files, loadBuiltInNames());
}

class ProtobufSchema implements Schema {
  readonly file: File;
  readonly names: Names;
  readonly #references: References;
  readonly #normalizedFile: File;
  #registry: FileRegistry | undefined;
  #valueTypes: Map<DescMessage, ValueType> | undefined;

  constructor(file: File, references: References) {
    this.file = file;
    this.names = collectNames(file, references);
    this.#references = references;
    // Normalizing resolves every name, so it also rejects a file that uses an unknown type.
    this.#normalizedFile = normalizeFile(file, this.names);
    if (this.names.resolvedNamesLength > MAX_LENGTH_OF_FULL_NAMES) {
      throw new SchemaError('The fully qualified names in the schema are too long in total.');
    }
  }

  print(form: Form): string {
    switch (form) {
      case 'normalized':
        return this.#printNormalized();
      case 'serialized':
        return this.#printSerialized();
      case 'ignore_extensions':
        return printFileWithoutExtensions(this.file);
      case 'stored':
      case 'resolved':
        return printFile(this.file);
    }
  }

  identify(form: Form): SchemaIdentity {
    if (this.file.confluentError !== undefined) throw new SchemaError(this.file.confluentError);
    const text = this.print(form);
    return { text, identity: text };
  }

  findIncompatibilities(writer: this, roles: Roles): Incompatibility[] {
    return findIncompatibilities(this, writer, roles);
  }

  decode(payload: Buffer): string {
    const { message, body } = splitPayload(this.#loadMainDescriptor(), payload);
    return decode(this.#loadRegistry(), message, body);
  }

  getValueType(payload: Buffer): ValueType {
    const descriptor = this.#loadMainDescriptor();
    this.#valueTypes ??= buildValueTypes(this.#loadRegistry(), descriptor);
    const valueType = this.#valueTypes.get(splitPayload(descriptor, payload).message);
    invariant(valueType !== undefined, 'each message of the main file has a value type');
    return valueType;
  }

  encode(value: Json, messageName?: string): Buffer {
    const message = selectMessage(this.#loadMainDescriptor(), messageName);
    return Buffer.concat([encodeIndexes(message), encode(this.#loadRegistry(), message, value)]);
  }

  sample(messageName?: string): Json | undefined {
    const message = selectMessage(this.#loadMainDescriptor(), messageName);
    return createSample(message, new SampleLimits());
  }

  #printNormalized(): string {
    const text = printFile(this.#normalizedFile);
    this.#checkReadable(text);
    return text;
  }

  /** Throws if normalized text cannot be read back, which a map entry in a oneof can cause. */
  #checkReadable(text: string): void {
    const file = parseFile(text);
    normalizeFile(file, collectNames(file, this.#references));
  }

  #printSerialized(): string {
    const proto = buildDescriptor(MAIN_FILE_PATH, this.names, this.#loadRegistry());
    return Buffer.from(toBinary(FileDescriptorProtoSchema, proto)).toString('base64');
  }

  #loadRegistry(): FileRegistry {
    this.#registry ??= buildRegistry(this.names);
    return this.#registry;
  }

  /** The callers handle records, so a file without a valid descriptor gives them a DataError. */
  #loadMainDescriptor(): DescFile {
    try {
      const descriptor = this.#loadRegistry().getFile(MAIN_FILE_PATH);
      invariant(descriptor !== undefined, 'the registry has the main file');
      return descriptor;
    } catch (error) {
      throw error instanceof SchemaError ? new DataError(error.message) : error;
    }
  }
}
