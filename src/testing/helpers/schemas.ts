/** The helpers' side of the schema registry, for the nodes in this process. */
import { ArgumentError } from '../../base/argument-error';
import { OperatorError } from '../../base/operator-error';
import type { Platform } from '../../platform/platform';
import { answeringWithin, RegistryClient, RegistryError, type Send } from '../../registry/client';
import { withEncoded } from '../../registry/encode-messages';
import { SCHEMA_TYPES } from '../../registry/formats/format';
import type { SchemaChoices } from '../../registry/messages';
import { RecordCodec } from '../../registry/records';
import { check, checkFields, integer, NAME, oneOf, rule } from './arguments';
import { type EncodedMessage, schemaText } from './messages';
import type { SchemaOptions } from './types';

/** A short `waitTimeout` is meant for messages that do not come, not for the registry. */
const MIN_TIMEOUT_MS = 3000;
const INVALID_SCHEMA = 42201;
const OPTIONS = {
  type: oneOf(SCHEMA_TYPES),
  references: rule('an array like [{ name, subject }]', Array.isArray),
};

export class Schemas {
  readonly #client: RegistryClient;
  readonly codec: RecordCodec;

  constructor({ clock, offload }: Platform, send: Send, timeoutMs: number) {
    const limitMs = Math.max(timeoutMs, MIN_TIMEOUT_MS);
    this.#client = new RegistryClient(answeringWithin(send, clock, limitMs));
    this.codec = new RecordCodec(this.#client, offload);
  }

  async encode(choices: SchemaChoices, messages: EncodedMessage[]): Promise<EncodedMessage[]> {
    const nameOf = (index: number, part: string) => `produce: messages[${index}].${part}`;
    return await withEncoded(this.codec, choices, messages, nameOf);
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
    const schema = schemaText(given);
    try {
      const body = { schema, schemaType, references: await this.#client.pinned(references) };
      return await this.#client.register(subject, body);
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error;
      const problem = `${method}('${subject}'): ${error.message}`;
      if (error.code !== INVALID_SCHEMA) throw new OperatorError(problem);
      const hint = schemaType === undefined ? ' Without the option type, it must be Avro.' : '';
      throw new ArgumentError(problem + hint);
    }
  }
}
