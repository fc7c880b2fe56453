/** The section of the record pane for the key or the value. */
import { formatBytes } from '../../../lib/format';
import { SCHEMA_TYPE_TITLES } from '../../../lib/registry';
import { Badge, Section, SubjectLink } from '../../../ui';
import { FilterButton } from '../filters/field-actions';
import type { KeyOrValue, LoadedRecord, Payload } from '../types';
import { toRawPayload, useParsedPayload } from './payload';
import { CopyPayloadButton, FormatSelect } from './payload-controls';
import { PayloadViewer } from './payload-viewer';

const TITLES = { key: 'Key', value: 'Value' };

interface PayloadSectionProps {
  record: LoadedRecord;
  source: KeyOrValue;
  payload: Payload | null;
  /** Shows the bytes, whatever the format is. */
  isRaw: boolean;
}

/** Shows a key or value with its size, format and schema, or a badge if it is null or empty. */
export function PayloadSection({ record, source, payload, isRaw }: PayloadSectionProps) {
  // With its schema in a header, even a payload without bytes can decode to fields.
  const showsSchemaFields = !isRaw && payload?.schema !== undefined;
  const hasContent = payload !== null && (payload.size > 0 || showsSchemaFields);
  if (hasContent) {
    // The `key` prop resets "Show more" when the user switches between decoded and raw content.
    return (
      <ContentSection
        key={isRaw}
        record={record}
        source={source}
        payload={isRaw ? toRawPayload(payload) : payload}
        isRaw={isRaw}
      />
    );
  }

  const isTombstone = source === 'value' && payload === null;
  return (
    <Section title={TITLES[source]}>
      <p class="cell">
        <Badge>{payload === null ? 'null' : 'empty'}</Badge>
        {isTombstone && (
          <span class="muted">A tombstone: compaction deletes the records with this key.</span>
        )}
      </p>
    </Section>
  );
}

interface ContentSectionProps extends PayloadSectionProps {
  payload: Payload;
}

function ContentSection(props: ContentSectionProps) {
  const { record, source, isRaw } = props;
  const payload = useParsedPayload(props.payload);
  const field = { source, path: [] };
  const isTextKey = source === 'key' && payload.encoding === 'text';

  const actions = (
    <>
      <span class="muted number">{formatBytes(payload.size)}</span>
      {isTextKey && (
        <FilterButton field={field} operand={JSON.stringify(payload.text)} label="Same key" />
      )}
      {!isRaw && <FormatSelect record={record} field={field} payload={payload} />}
      <CopyPayloadButton field={field} payload={payload} />
    </>
  );
  return (
    <Section title={TITLES[source]} actions={actions}>
      <SchemaLine schema={payload.schema} />
      <PayloadViewer record={record} field={field} payload={payload} />
    </Section>
  );
}

function SchemaLine({ schema }: { schema: Payload['schema'] }) {
  if (schema === undefined) return null;
  const { id, type, subject, version } = schema;
  return (
    <p class="row schema-line">
      {type && <Badge>{SCHEMA_TYPE_TITLES[type]}</Badge>}
      {subject !== undefined && <SubjectLink subject={subject} version={version} />}
      <span class="muted">
        {version !== undefined && `version ${version}, `}
        {typeof id === 'number' ? 'schema id' : 'GUID'} {id}
      </span>
    </p>
  );
}
