/** Collects everything that a schema refers to, for both the server and the client. */
import { SchemaError, type SchemaSource, type SchemaType } from './formats/format';

/** The limit per schema, including transitive references. */
export const MAX_REFERENCES = 1000;
const MAX_LEVELS = 100;
/** Limits a schema with its references, because the event loop copies them to the worker. */
const MAX_LENGTH = 2 * 1024 * 1024;

export interface Reference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

/** As in requests and responses. Without `schemaType`, it is Avro. */
export interface SchemaBody {
  readonly schema: string;
  readonly schemaType?: SchemaType | undefined;
  readonly references?: readonly Reference[] | undefined;
}

/** Calls `find` once for each name. Rejects with its error, or with a SchemaError. */
export async function sourceOf(
  root: SchemaBody,
  find: (reference: Reference) => Promise<SchemaBody>,
): Promise<SchemaSource> {
  const references: { name: string; text: string }[] = [];
  const names = new Set<string>();
  let length = 0;
  async function visit(parent: SchemaBody, level: number): Promise<void> {
    length += parent.schema.length;
    if (names.size > MAX_REFERENCES || level > MAX_LEVELS || length > MAX_LENGTH) {
      const limits = `${MAX_REFERENCES} references in ${MAX_LEVELS} levels`;
      throw new SchemaError(`A schema may have ${limits}, with ${MAX_LENGTH} characters in total.`);
    }
    for (const reference of parent.references ?? []) {
      if (names.has(reference.name)) continue;
      names.add(reference.name);
      const child = await find(reference);
      await visit(child, level + 1);
      references.push({ name: reference.name, text: child.schema });
    }
  }
  await visit(root, 0);
  return { type: root.schemaType ?? 'AVRO', text: root.schema, references };
}
