/** The schema with which the produce form encodes a key or value, and its Protobuf message. */
import { fetchFromRegistry, getSchemaType, useRegistry, type Version } from '../../../lib/registry';
import { readBytesAfterSchemaId } from '../schema-prefix';
import type { KeyOrValue, RecordDetail } from '../types';
import { listMessages, readMessagePath } from './protobuf';

export interface SchemaChoice {
  readonly subject: string;
  /** The default is the latest version. */
  readonly version?: string | undefined;
  /** The Protobuf message that the user has chosen. The default is the first one. */
  readonly messageName?: string | undefined;
  /** The indexes by which a copied record names its Protobuf message. Overrides `messageName`. */
  readonly messagePath?: readonly number[];
}

/** The Protobuf message that a choice refers to. */
export interface MessageSelection {
  /** All messages of the schema. The list is empty while it loads, and for other schema types. */
  readonly availableNames: readonly string[];
  /** The name of the chosen message. Undefined if none is chosen, or while `isUnresolved`. */
  readonly name: string | undefined;
  /** True if the choice has a `messagePath`, but the schema has not loaded or lacks that path. */
  readonly isUnresolved: boolean;
}

/** Returns the schema of an existing record, if the server has decoded it and knows its subject. */
export function findSchemaChoice(
  detail: RecordDetail,
  source: KeyOrValue,
): SchemaChoice | undefined {
  const { schema, decoded } = detail[source] ?? {};
  if (schema?.subject === undefined || decoded === undefined) return undefined;

  const choice = { subject: schema.subject, version: schema.version?.toString() };
  if (schema.type !== 'PROTOBUF') return choice;
  return { ...choice, messagePath: readMessagePath(readBytesAfterSchemaId(detail, source)) };
}

/** Polls the chosen schema, and looks up the chosen message in it. */
export function useMessageSelection(choice: SchemaChoice | undefined): MessageSelection {
  const hasSubject = choice !== undefined && choice.subject !== '';
  const { data: version } = useRegistry('version', hasSubject && buildVersionQuery(choice));
  return selectMessage(choice, version);
}

/** Fetches the chosen schema now, and looks up the message. Rejects if the request fails. */
export async function fetchMessageSelection(choice: SchemaChoice): Promise<MessageSelection> {
  const version = await fetchFromRegistry('version', buildVersionQuery(choice));
  return selectMessage(choice, version);
}

function buildVersionQuery({ subject, version }: SchemaChoice) {
  // A copied record can use a deleted version, but "latest" must skip the deleted ones.
  return { subject, version, deleted: version !== undefined };
}

function selectMessage(
  choice: SchemaChoice | undefined,
  version: Version | undefined,
): MessageSelection {
  const isProtobuf = version !== undefined && getSchemaType(version) === 'PROTOBUF';
  const messages = isProtobuf ? listMessages(version.schema) : [];
  const availableNames = messages.map(({ name }) => name);
  if (choice?.messagePath === undefined) {
    return { availableNames, name: choice?.messageName, isUnresolved: false };
  }

  const chosenPath = choice.messagePath.join();
  const message = messages.find(({ path }) => path.join() === chosenPath);
  return { availableNames, name: message?.name, isUnresolved: message === undefined };
}
