/** The helpers' side of the schema registry, for the nodes in this process. */
import { ArgumentError } from '../../base/argument-error';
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
import { stringifySchema } from './encoding';
import type { EncodedMessage } from './messages';
import type { SchemaOptions } from './types';

/** A short timeout is meant for missing messages, not for the registry. */
const MIN_TIMEOUT_MS = 3000;
/** The first schema creates a topic, and `registerSchema` has no timeout option. */
const REGISTER_TIMEOUT_MS = 30_000;
const INVALID_SCHEMA = 42201;
const OPTIONS = {
  type: oneOf(SCHEMA_TYPES),
  references: rule('an array like [{ name, subject }]', Array.isArray),
};

export class Schemas {
  /** For reading. */
  readonly codec: RecordCodec;

  constructor(
    private readonly platform: Platform,
    private readonly send: Send,
    waitTimeout: number,
  ) {
    this.codec = new RecordCodec(this.#client(waitTimeout), platform.offload);
  }

  #client(timeoutMs: number): RegistryClient {
    const limitMs = Math.max(timeoutMs, MIN_TIMEOUT_MS);
    return new RegistryClient(withSendTimeout(this.send, this.platform.clock, limitMs));
  }

  async encode(choices: SchemaChoices, messages: EncodedMessage[], timeoutMs: number) {
    const codec = new RecordCodec(this.#client(timeoutMs), this.platform.offload);
    const nameOf = (index: number, part: string) => `produce: messages[${index}].${part}`;
    return await encodeWithSchemas(codec, choices, messages, nameOf);
  }

  async register(subject: string, given: string | object, options: SchemaOptions) {
    const method = 'registerSchema';
    check(method, 'subject', subject, NAME);
    checkFields(method, 'options', options, OPTIONS);
    const { type: schemaType, references = [] } = options;
    for (const [index, reference] of references.entries()) {
      const name = `references[${index}]`;
      checkFields(method, name, reference, { name: true, subject: true, version: integer(1) });
      check(method, `${name}.name`, reference.name, NAME);
      check(method, `${name}.subject`, reference.subject, NAME);
    }
    const schema = stringifySchema(given);
    const client = this.#client(REGISTER_TIMEOUT_MS);
    try {
      const body = { schema, schemaType, references: await client.pinned(references) };
      return await client.register(subject, body);
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error;
      const problem = `${method}('${subject}'): ${error.message}`;
      if (error.code !== INVALID_SCHEMA) throw new OperatorError(problem);
      const hint = schemaType === undefined ? ' Without the option type, it must be Avro.' : '';
      throw new ArgumentError(problem + hint);
    }
  }
}
