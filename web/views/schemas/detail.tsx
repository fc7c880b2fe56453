/**
 * The pane beside the list of subjects, which shows one version of a subject. The URL parameter
 * `version` selects that version, and `with` selects the one that the Changes tab compares it with.
 */
import { Fragment } from 'preact';
import { useMemo, useRef } from 'preact/hooks';
import type { topicNames } from '../../../src/tools/console/messages';
import type { ResponseOf } from '../../lib/api';
import { isNotFoundError, isPending, NO_POLLING, type ReadState, useRead } from '../../lib/hooks';
import {
  getSchemaType,
  guessSubjectTopic,
  SCHEMA_TYPE_TITLES,
  useRegistry,
  type Version,
} from '../../lib/registry';
import { buildHref, getParam, setParams } from '../../lib/route';
import {
  Badge,
  type Column,
  CopyButton,
  Detail,
  Facts,
  Loaded,
  Name,
  Section,
  Select,
  SubjectLink,
  Table,
  Tabs,
  TopicLink,
  Unknown,
} from '../../ui';
import { CompatibilityCheck } from './check';
import { SchemaDiff, SchemaSource } from './source';
import { formatSchemaLines } from './text';

type Reference = NonNullable<Version['references']>[number];

interface VersionHistory {
  /** All version numbers. They include soft-deleted ones, because records still link to those. */
  readonly versionNumbers: readonly number[];
  /** The newest live version, or else the newest deleted one. Undefined while that is unknown. */
  readonly latestNumber: number | undefined;
  readonly isDeleted: (versionNumber: number) => boolean;
}

interface VersionWithHistory {
  version: Version;
  history: VersionHistory;
}

const TABS = ['schema', 'changes', 'check'] as const;
const TAB_TITLES = { schema: 'Schema', changes: 'Changes', check: 'Check a new schema' };
const MAX_VISIBLE_REFERENCES = 6;

interface SubjectDetailProps {
  subject: string;
  onClose: () => void;
}

/** Polls and shows the selected version of a subject, which is the latest by default. */
export function SubjectDetail({ subject, onClose }: SubjectDetailProps) {
  const { data: history, error: historyError } = useVersionHistory(subject);
  const configRead = useRegistry('config', { subject });
  const topic = useSubjectTopic(subject);
  const selectedNumber = getVersionParam('version') ?? history?.latestNumber;
  const { data: version, error: versionError } = useLastSettledVersion(subject, selectedNumber);
  const contentRead: ReadState<VersionWithHistory> = {
    data: history && version && { version, history },
    error: history ? versionError : historyError,
  };
  const level = configRead.data?.compatibilityLevel;

  const actions = history && (
    <>
      {topic && (
        <a class="button" href={buildHref('messages', { topic })}>
          Messages
        </a>
      )}
      <Select<string>
        label="Version"
        value={String(selectedNumber)}
        options={buildVersionOptions(history.versionNumbers, history)}
        onChange={(versionNumber) => setParams({ version: versionNumber, with: undefined })}
      />
    </>
  );

  return (
    <Detail label="Subject" title={<Name text={subject} />} actions={actions} onClose={onClose}>
      <Loaded read={contentRead}>
        {(content) => (
          <>
            <Facts
              facts={{
                Format: SCHEMA_TYPE_TITLES[getSchemaType(content.version)],
                Version: <VersionNumber {...content} />,
                'Schema id': content.version.id,
                Compatibility: level ?? <Unknown reason={configRead.error?.message} />,
                Topic: topic && <TopicLink topic={topic} />,
              }}
            />
            <SubjectTabs {...content} level={level} />
          </>
        )}
      </Loaded>
    </Detail>
  );
}

/** Returns undefined if the URL parameter is missing, 0 or not a number. */
function getVersionParam(name: 'version' | 'with'): number | undefined {
  return Number(getParam(name)) || undefined;
}

/** The registry does not mark deleted versions, so this reads the list with and without them. */
function useVersionHistory(subject: string): ReadState<VersionHistory> {
  const { data: versionNumbers, error } = useRegistry('versions', { subject, deleted: true });
  const liveRead = useRegistry('versions', { subject });
  if (versionNumbers === undefined) return { data: undefined, error };

  const liveNumbers = liveRead.data;
  const latestNumber = isPending(liveRead)
    ? undefined
    : (liveNumbers?.at(-1) ?? versionNumbers.at(-1));
  // The registry responds with 404 if the subject has no live version.
  const isDeleted = (versionNumber: number) =>
    liveNumbers ? !liveNumbers.includes(versionNumber) : isNotFoundError(liveRead.error);
  return { data: { versionNumbers, latestNumber, isDeleted }, error };
}

/** Returns the topic that the subject is named after, if that topic exists. */
function useSubjectTopic(subject: string): string | undefined {
  const topicsRead = useRead<ResponseOf<typeof topicNames>>('/messages/topics', {}, NO_POLLING);
  const guessedTopic = guessSubjectTopic(subject);
  return topicsRead.data?.find((topic) => topic === guessedTopic);
}

/** Polls a version, even a deleted one. Reads nothing while `version` is undefined. */
function useVersion(subject: string, version: number | undefined): ReadState<Version> {
  return useRegistry('version', version !== undefined && { subject, version, deleted: true });
}

/** Keeps the last result while another version loads, so that the focused control stays mounted. */
function useLastSettledVersion(
  subject: string,
  versionNumber: number | undefined,
): ReadState<Version> {
  const read = useVersion(subject, versionNumber);
  const lastSettledRead = useRef(read);
  if (!isPending(read)) lastSettledRead.current = read;
  return lastSettledRead.current;
}

function buildVersionOptions(
  versionNumbers: readonly number[],
  history: VersionHistory,
): Record<string, string> {
  return Object.fromEntries(
    versionNumbers.map((versionNumber) => [
      versionNumber,
      formatVersionTitle(versionNumber, history),
    ]),
  );
}

function formatVersionTitle(versionNumber: number, history: VersionHistory): string {
  if (history.isDeleted(versionNumber)) return `Version ${versionNumber} (deleted)`;
  if (versionNumber === history.latestNumber) return `Version ${versionNumber} (latest)`;
  return `Version ${versionNumber}`;
}

function VersionNumber({ version, history }: VersionWithHistory) {
  const versionNumber = version.version;
  return (
    <span class="cell">
      {versionNumber}
      {history.isDeleted(versionNumber) && <Badge>deleted</Badge>}
    </span>
  );
}

interface SubjectTabsProps extends VersionWithHistory {
  /** The subject's compatibility level, if it is known. */
  level: string | undefined;
}

function SubjectTabs({ version, history, level }: SubjectTabsProps) {
  const tab = TABS.find((name) => name === getParam('tab')) ?? 'schema';
  return (
    <>
      <Tabs
        label="About the subject"
        tabs={TAB_TITLES}
        value={tab}
        onChange={(newTab) => setParams({ tab: newTab })}
      />
      {/* Another version resets these two tabs, but must not discard the draft of a check. */}
      <Fragment key={version.version}>
        {tab === 'schema' && <SchemaTab version={version} />}
        {tab === 'changes' && <ChangesTab version={version} history={history} />}
      </Fragment>
      {tab === 'check' && <CompatibilityCheck baseVersion={version} level={level} />}
    </>
  );
}

const REFERENCE_COLUMNS: Column<Reference>[] = [
  { title: 'Name', cell: ({ name }) => <Name text={name} /> },
  { title: 'Subject', cell: (reference) => <SubjectLink {...reference} /> },
  { title: 'Version', width: 76, isNumber: true, cell: ({ version }) => version },
];

function SchemaTab({ version }: { version: Version }) {
  const { schema, references = [], metadata } = version;
  const textToCopy = useMemo(() => `${formatSchemaLines(schema).join('\n')}\n`, [schema]);
  return (
    <>
      {references.length > 0 && (
        <Section title="References">
          <Table
            label="References"
            columns={REFERENCE_COLUMNS}
            rows={references}
            getKey={({ name }) => name}
            maxRows={MAX_VISIBLE_REFERENCES}
          />
        </Section>
      )}
      {metadata && (
        <Section title="Metadata">
          <SchemaSource schema={JSON.stringify(metadata)} />
        </Section>
      )}
      <Section title="Text" actions={<CopyButton text={textToCopy} label="Copy the schema" />}>
        <SchemaSource schema={schema} />
      </Section>
    </>
  );
}

/** Prefers the version in the URL, then the predecessor of the selected one, then its successor. */
function chooseNumberToCompare(
  selectedNumber: number,
  candidates: readonly number[],
): number | undefined {
  if (candidates.length === 0) return undefined;
  const requestedNumber = getVersionParam('with');
  // The numbers decide which version is the older one, so a negative number is of no use.
  if (requestedNumber !== undefined && requestedNumber > 0) return requestedNumber;
  return candidates.findLast((candidate) => candidate < selectedNumber) ?? candidates[0];
}

function ChangesTab({ version, history }: VersionWithHistory) {
  const { subject, version: selectedNumber } = version;
  const candidates = history.versionNumbers.filter(
    (versionNumber) => versionNumber !== selectedNumber,
  );
  const otherNumber = chooseNumberToCompare(selectedNumber, candidates);
  const otherRead = useVersion(subject, otherNumber);
  if (otherNumber === undefined) return <p class="muted">This subject has only one version.</p>;

  const olderNumber = Math.min(otherNumber, selectedNumber);
  const newerNumber = Math.max(otherNumber, selectedNumber);
  const versionPicker = (
    <span class="row">
      <span class="muted">Compare with</span>
      <Select<string>
        label="Compare with"
        value={String(otherNumber)}
        options={buildVersionOptions(candidates, history)}
        onChange={(versionNumber) => setParams({ with: versionNumber })}
      />
    </span>
  );

  return (
    <Section title={`From version ${olderNumber} to ${newerNumber}`} actions={versionPicker}>
      <Loaded read={otherRead}>
        {(otherVersion) =>
          otherNumber === olderNumber ? (
            <SchemaDiff older={otherVersion} newer={version} />
          ) : (
            <SchemaDiff older={version} newer={otherVersion} />
          )
        }
      </Loaded>
    </Section>
  );
}
