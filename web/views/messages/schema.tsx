/** The schema of a key or a value: its name in a record, and its choice in the form. */
import { useId } from 'preact/hooks';
import { visible } from '../../lib/format';
import { getRegistry, TYPE_TITLES, typeOf, useRegistry, type Version } from '../../lib/registry';
import { href } from '../../lib/route';
import { Badge, Field, Notice, Select, SubjectLink } from '../../ui';
import { fromBase64 } from './bytes';
import type { Part, RecordDetail } from './content';
import { messagesOf, pathIn } from './protobuf';

const MAX_SUGGESTIONS = 50;
const ID_PREFIX_BYTES = 5;
const GUID_PREFIX_BYTES = 17;

type Source = 'key' | 'value';
type SchemaName = NonNullable<NonNullable<Part>['schema']>;

export const schemaHeader = (source: Source): string => `__${source}_schema_id`;

export function SchemaLine({ schema: { id, type, subject, version } }: { schema: SchemaName }) {
  return (
    <p class="row schema-line">
      {type && <Badge>{TYPE_TITLES[type]}</Badge>}
      {subject !== undefined && <SubjectLink subject={subject} version={version} />}
      <span class="muted">
        {version !== undefined && `version ${version}, `}
        {typeof id === 'number' ? 'schema id' : 'GUID'} {id}
      </span>
    </p>
  );
}

/** The bytes that would start with the id of a schema: a header, or the part itself. */
function bytesWithId(detail: RecordDetail, source: Source): Uint8Array {
  const header = detail.headers.findLast(({ key }) => key === schemaHeader(source))?.value;
  return fromBase64((header ?? detail[source])?.base64.slice(0, 400) ?? '');
}

/** For a console without a registry. */
export function RegistryHint({ detail }: { detail: RecordDetail }) {
  const namesSchema = (source: Source) => {
    const start = bytesWithId(detail, source);
    if (detail[source] === null || detail[source].format !== undefined) return false;
    if (detail.headers.some(({ key }) => key === schemaHeader(source))) return true;
    return (
      start.length >= ID_PREFIX_BYTES &&
      start[0] === 0 &&
      start.subarray(1, ID_PREFIX_BYTES).some(Boolean)
    );
  };
  return (
    (namesSchema('value') || namesSchema('key')) && (
      <Notice>
        These bytes may start with the id of a schema. To see their fields,{' '}
        <a href={href('schemas')}>connect a schema registry</a>.
      </Notice>
    )
  );
}

export interface Choice {
  readonly subject: string;
  /** By default the latest. */
  readonly version?: string | undefined;
  /** A message of Protobuf: its name, or the indexes that a record has for it. */
  readonly message?: string | readonly number[] | undefined;
}

/** Undefined unless the part is decoded, and the registry has named its subject. */
export function choiceOf(detail: RecordDetail, source: Source): Choice | undefined {
  const { schema, decoded } = detail[source] ?? {};
  if (schema?.subject === undefined || decoded === undefined) return undefined;
  const prefix = typeof schema.id === 'number' ? ID_PREFIX_BYTES : GUID_PREFIX_BYTES;
  const message =
    schema.type === 'PROTOBUF' ? pathIn(bytesWithId(detail, source).subarray(prefix)) : undefined;
  return { subject: schema.subject, version: schema.version?.toString(), message };
}

/** `isUnclear` says that the choice has a message whose name is not known. */
function messagesFor(choice: Choice | undefined, found: Version | undefined) {
  const messages = found && typeOf(found) === 'PROTOBUF' ? messagesOf(found.schema) : [];
  const wanted = choice?.message;
  const message =
    typeof wanted === 'object'
      ? messages.find(({ path }) => `${path}` === `${wanted}`)?.name
      : wanted;
  return { messages, message, isUnclear: wanted !== undefined && message === undefined };
}

/** The names of the messages in the version that a choice means. */
export function useChoice(choice: Choice | undefined) {
  const { subject = '', version } = choice ?? {};
  // A record can have a version that is deleted, but the latest one must not be.
  const query = { subject, version, deleted: version !== undefined };
  const { data: found } = useRegistry('version', subject !== '' && query);
  return {
    ...messagesFor(choice, found),
    /** Waits for the schema, or rejects with the reason why there is none. */
    load: async () => messagesFor(choice, found ?? (await getRegistry('version', query))),
  };
}

interface SchemaFieldsProps {
  source: Source;
  choice: Choice;
  chosen: ReturnType<typeof useChoice>;
  onChange: (choice: Choice) => void;
}

export function SchemaFields({ source, choice, chosen, onChange }: SchemaFieldsProps) {
  const id = useId();
  const { subject, version } = choice;
  const { data: subjects = [] } = useRegistry('subjects');
  const { data: versions = [] } = useRegistry(
    'versions',
    subjects.includes(subject) && { subject },
  );
  const suggestions = subjects.filter((name) => name.includes(subject) && name !== subject);
  const numbers = version === undefined ? versions : [...versions, version];
  const names = chosen.messages.map(({ name }) => name);
  const message = chosen.isUnclear ? '' : (chosen.message ?? names[0] ?? '');
  return (
    <div class="row schema-fields">
      <Field label={`Subject of the ${source}`}>
        <input
          list={id}
          required
          spellcheck={false}
          autocomplete="off"
          value={subject}
          onInput={(event) => onChange({ subject: event.currentTarget.value })}
        />
        <datalist id={id}>
          {suggestions.slice(0, MAX_SUGGESTIONS).map((name) => (
            <option key={name} value={name} />
          ))}
        </datalist>
      </Field>
      <Field label="Version">
        <Select<string>
          label={`Version of the ${source}'s schema`}
          value={version ?? 'latest'}
          options={{
            ...Object.fromEntries(numbers.map((number) => [number, number])),
            latest: 'Latest',
          }}
          onChange={(next) =>
            onChange({
              subject,
              version: next === 'latest' ? undefined : next,
              message: chosen.message,
            })
          }
        />
      </Field>
      {names.some((name) => name !== message) && (
        <Field label="Message">
          <Select<string>
            label={`Message of the ${source}`}
            value={message}
            options={Object.fromEntries(names.map((name) => [name, visible(name)]))}
            onChange={(name) => onChange({ ...choice, message: name })}
          />
        </Field>
      )}
    </div>
  );
}
