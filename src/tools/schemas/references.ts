/**
 * Collects everything that a schema refers to, so that a worker process can parse it without access
 * to a registry. The registry itself and its client both use this.
 */
import {
  type NamedSchema,
  SchemaError,
  type SchemaSource,
  type SchemaType,
} from './formats/format';

/** The most references that a schema may have, including indirect ones. */
export const MAX_REFERENCES = 1000;
const MAX_REFERENCE_DEPTH = 100;
/** Limits the characters of a schema and its references, because the event loop copies them. */
const MAX_TOTAL_LENGTH = 2 * 1024 * 1024;

/** Points from a schema to a version of a subject. */
export interface Reference {
  /** What the referring schema calls the other one: a type, an import path or a `$ref`. */
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

/** A schema as it appears in the requests and responses of the registry's API. */
export interface SchemaBody {
  readonly schema: string;
  /** The default is Avro. */
  readonly schemaType?: SchemaType | undefined;
  readonly references?: readonly Reference[] | undefined;
}

/**
 * Returns `root` with all its direct and indirect references, and calls `fetchReference` once for
 * each name. Rejects with the error of that function, or with a SchemaError beyond a limit.
 */
export async function collectSource(
  root: SchemaBody,
  fetchReference: (reference: Reference) => Promise<SchemaBody>,
): Promise<SchemaSource> {
  const references: NamedSchema[] = [];
  const seenNames = new Set<string>();
  let totalLength = 0;

  async function visit(parent: SchemaBody, depth: number): Promise<void> {
    totalLength += parent.schema.length;
    if (
      seenNames.size > MAX_REFERENCES ||
      depth > MAX_REFERENCE_DEPTH ||
      totalLength > MAX_TOTAL_LENGTH
    ) {
      throw new SchemaError(
        `A schema may have ${MAX_REFERENCES} references in ${MAX_REFERENCE_DEPTH} levels, ` +
          `with ${MAX_TOTAL_LENGTH} characters in total.`,
      );
    }

    for (const reference of parent.references ?? []) {
      if (seenNames.has(reference.name)) continue;
      seenNames.add(reference.name);
      const child = await fetchReference(reference);
      // The parsers need each schema after those that it refers to.
      await visit(child, depth + 1);
      references.push({ name: reference.name, text: child.schema });
    }
  }

  await visit(root, 0);
  return { type: root.schemaType ?? 'AVRO', text: root.schema, references };
}
