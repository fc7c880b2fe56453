/** Connects the helpers to the schema registry: they register schemas, and encode and decode. */
import { ArgumentError } from '../../base/argument-error';
import type { Language } from '../../base/language';
import { OperatorError } from '../../base/operator-error';
import type { Platform } from '../../platform/platform';
import {
  RegistryClient,
  RegistryError,
  type Send,
  withSendTimeout,
} from '../../tools/schemas/client';
import { encodeWithSchemas } from '../../tools/schemas/encode-messages';
import { SCHEMA_TYPES } from '../../tools/schemas/formats/format';
import type { SchemaChoices } from '../../tools/schemas/messages';
import { RecordCodec } from '../../tools/schemas/records';
import { check, checkFields, integer, NAME, oneOf, rule } from './arguments';
import type { EncodedMessage } from './contents';
import { stringifySchema } from './encoding';
import type { SchemaOptions, SchemaVersion } from './types';

/** The registry always gets this long. A test's shorter timeout is meant for missing messages. */
const MIN_TIMEOUT_MS = 3000;
/** This is generous, because the first schema creates a topic and a test cannot raise it. */
const REGISTER_TIMEOUT_MS = 30_000;
/** The `error_code` with which a registry rejects a schema that it cannot parse. */
const INVALID_SCHEMA_CODE = 42201;

const SCHEMA_OPTIONS = {
  type: oneOf(SCHEMA_TYPES),
  references: rule('an array like [{ name, subject }]', Array.isArray),
};

/** The helpers' client of a registry, which is the broker's own or an external one. */
export class Schemas {
  /** Decodes the messages that the helpers read. */
  readonly codec: RecordCodec;

  constructor(
    private readonly platform: Platform,
    private readonly send: Send,
    waitTimeoutMs: number,
  ) {
    this.codec = this.#createCodec(waitTimeoutMs);
  }

  /** Replaces the JSON of each key or value that has a schema with its encoded form. */
  async encode(
    choices: SchemaChoices,
    messages: EncodedMessage[],
    timeoutMs: number,
  ): Promise<EncodedMessage[]> {
    const formatPath = (index: number, part: string) => `produce: messages[${index}].${part}`;
    // `this.codec` has the broker's default timeout, but this call has its own.
    return await encodeWithSchemas(this.#createCodec(timeoutMs), choices, messages, formatPath);
  }

  /**
   * Implements the helper `registerSchema`. Throws ArgumentError for an invalid schema, and
   * OperatorError if the registry refuses it for another reason.
   */
  async register(
    subject: string,
    source: string | object,
    options: SchemaOptions,
  ): Promise<SchemaVersion> {
    check('registerSchema', 'subject', subject, NAME);
    checkSchemaOptions(options);
    const schema = stringifySchema(source);

    const client = this.#createClient(REGISTER_TIMEOUT_MS);
    try {
      const references = await client.pinReferences(options.references ?? []);
      return await client.register(subject, { schema, schemaType: options.type, references });
    } catch (error) {
      throw error instanceof RegistryError ? toHelperError(error, subject, options) : error;
    }
  }

  #createCodec(timeoutMs: number): RecordCodec {
    return new RecordCodec(this.#createClient(timeoutMs), this.platform.offload);
  }

  #createClient(timeoutMs: number): RegistryClient {
    const limitMs = Math.max(timeoutMs, MIN_TIMEOUT_MS);
    return new RegistryClient(withSendTimeout(this.send, this.platform.clock, limitMs));
  }
}

function checkSchemaOptions(options: SchemaOptions): void {
  const method = 'registerSchema';
  checkFields(method, 'options', options, SCHEMA_OPTIONS);
  const { references = [] } = options;
  for (const [index, reference] of references.entries()) {
    const path = `references[${index}]`;
    checkFields(method, path, reference, { name: true, subject: true, version: integer(1) });
    // These two are required, and `checkFields` accepts a missing field.
    check(method, `${path}.name`, reference.name, NAME);
    check(method, `${path}.subject`, reference.subject, NAME);
  }
}

function toHelperError(error: RegistryError, subject: string, { type }: SchemaOptions): Error {
  const formatMessage = (language: Language) =>
    `${language.formatName('registerSchema')}('${subject}'): ${error.message}`;
  if (error.code !== INVALID_SCHEMA_CODE) return new OperatorError(formatMessage);
  if (type !== undefined) return new ArgumentError(formatMessage);
  return new ArgumentError(
    (language) => `${formatMessage(language)} Without the option type, it must be Avro.`,
  );
}
