/** The Schemas view: a table of the registry's subjects, and beside it the selected subject. */
import './schemas.css';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { errorMessage } from '../../../src/base/system-error';
import { formatNumber, pluralize } from '../../lib/format';
import { getServerInfo } from '../../lib/info';
import {
  fetchFromRegistry,
  getSchemaType,
  REGISTRY_POLL_INTERVAL_MS,
  SCHEMA_TYPE_TITLES,
  useRegistry,
} from '../../lib/registry';
import { buildHrefWith, getParam, type Params, setParams } from '../../lib/route';
import {
  Code,
  type Column,
  Empty,
  Loaded,
  NameLink,
  Page,
  RegistrySetupHelp,
  Search,
  Table,
  Unknown,
} from '../../ui';
import { SubjectDetail } from './detail';

/** Rows that scroll past within this time cause no requests. */
const SCROLL_DEBOUNCE_MS = 100;
const MAX_CONCURRENT_SUMMARIES = 2;
const MAX_SUMMARY_AGE_MS = 2 * REGISTRY_POLL_INTERVAL_MS;
/** Unlike a new empty array, this does not invalidate the hooks that depend on the subjects. */
const NO_SUBJECTS: readonly string[] = [];

/** What the table shows about a subject and its latest version. */
interface Summary {
  readonly format: string;
  readonly compatibilityLevel: string | undefined;
  readonly latestVersion: number;
  readonly schemaId: number;
}

interface CachedSummary {
  readonly fetchedAtMs: number;
  readonly result: Summary | { readonly failure: string };
}

type SummariesBySubject = ReadonlyMap<string, CachedSummary>;

/** The page. Without a registry, it explains how to connect one. */
export default function Schemas() {
  if (getServerInfo().hasRegistry) return <Subjects />;
  return (
    <Page title="Schemas">
      <Empty title="No schema registry is connected">
        <p>
          With a registry, the console shows and searches the fields of Avro and Protobuf records,
          and lists their schemas.
        </p>
        <RegistrySetupHelp />
      </Empty>
    </Page>
  );
}

function Subjects() {
  const selectedSubject = getParam('subject');
  const search = getParam('search') ?? '';
  const subjectsRead = useRegistry('subjects');
  const subjects = subjectsRead.data ?? NO_SUBJECTS;
  const rows = useMemo(() => searchSubjects(subjects, search), [subjects, search]);

  const [renderedRange, setRenderedRange] = useState({ start: 0, end: 0 });
  const renderedRows = rows.slice(renderedRange.start, renderedRange.end);
  // Each poll brings a new array, so the summaries refresh and pause together with the list.
  const summaries = useSummaries(renderedRows, { refreshTrigger: subjects });

  const openFirstMatch = () => {
    if (rows[0] !== undefined) selectSubject(rows[0]);
  };
  const toolbar = (
    <Search
      label="Search subjects"
      value={search}
      onInput={(text) => setParams({ search: text || undefined }, { replace: true })}
      onEnter={openFirstMatch}
    />
  );
  const detail = selectedSubject !== undefined && (
    <SubjectDetail
      key={selectedSubject}
      subject={selectedSubject}
      onClose={() => selectSubject(undefined)}
    />
  );
  const footer = subjects.length > 0 && formatFooter(rows.length, subjects.length);

  return (
    <Page title="Schemas" toolbar={toolbar} detail={detail} footer={footer}>
      <Loaded read={subjectsRead}>
        {() =>
          subjects.length === 0 ? (
            <NoSubjects />
          ) : (
            <Table
              label="Subjects"
              columns={buildColumns(summaries)}
              rows={rows}
              getKey={(subject) => subject}
              selectedKey={selectedSubject}
              onOpen={selectSubject}
              onRenderedRangeChange={(start, end) => setRenderedRange({ start, end })}
              empty={`None of the ${pluralize(subjects.length, 'subject')} matches the search.`}
            />
          )
        }
      </Loaded>
    </Page>
  );
}

function NoSubjects() {
  return (
    <Empty title="No subjects yet">
      <p>
        A serializer registers its schema with its first record. Or set{' '}
        <code>SCHEMA_REGISTRY_URL</code>, and register one from a file:
      </p>
      <Code
        text="npx --no-install ottla schemas register orders-value order.avsc"
        label="Copy the command"
      />
    </Empty>
  );
}

/** Returns the URL parameters that select a subject and clear the previous subject's versions. */
function buildSelectionParams(subject: string | undefined): Params {
  return { subject, version: undefined, with: undefined };
}

function selectSubject(subject: string | undefined): void {
  setParams(buildSelectionParams(subject));
}

function searchSubjects(subjects: readonly string[], search: string): string[] {
  const searchTerm = search.trim().toLowerCase();
  return subjects.filter((subject) => subject.toLowerCase().includes(searchTerm)).sort();
}

function formatFooter(matchCount: number, totalCount: number): string {
  const total = pluralize(totalCount, 'subject');
  return matchCount < totalCount ? `${formatNumber(matchCount)} of ${total}` : total;
}

function buildColumns(summaries: SummariesBySubject): Column<string>[] {
  const createCellRenderer = (field: keyof Summary) => (subject: string) => {
    const result = summaries.get(subject)?.result;
    if (result === undefined) return null;
    if ('failure' in result) return <Unknown reason={result.failure} />;
    return result[field] ?? <Unknown />;
  };

  return [
    {
      title: 'Subject',
      minWidth: 240,
      cell: (subject) => (
        <NameLink text={subject} to={buildHrefWith(buildSelectionParams(subject))} />
      ),
    },
    { title: 'Format', width: 120, cell: createCellRenderer('format') },
    {
      title: 'Compatibility',
      width: 190,
      isOptional: true,
      cell: createCellRenderer('compatibilityLevel'),
    },
    {
      title: 'Latest version',
      width: 116,
      isNumber: true,
      isOptional: true,
      cell: createCellRenderer('latestVersion'),
    },
    {
      title: 'Schema id',
      width: 100,
      isNumber: true,
      isOptional: true,
      cell: createCellRenderer('schemaId'),
    },
  ];
}

/**
 * Fetches and caches a summary for each of `subjects`. The registry's only bulk request would also
 * return all schemas, so this asks for each subject separately. Whenever `refreshTrigger` changes,
 * it fetches the expired summaries again. Summaries are small, so they stay until the view closes.
 */
function useSummaries(
  subjects: readonly string[],
  { refreshTrigger }: { refreshTrigger: unknown },
): SummariesBySubject {
  const [summaries, setSummaries] = useState<SummariesBySubject>(new Map());
  // Each render passes a new array, so the effect depends on its contents.
  const subjectsKey = JSON.stringify(subjects);

  useEffect(() => {
    const controller = new AbortController();
    // All workers share this iterator, so each subject goes to only one of them.
    const queue = subjects.filter((subject) => !isFresh(summaries.get(subject))).values();
    const runWorker = async () => {
      for (const subject of queue) {
        const result = await fetchSummary(subject, controller.signal).catch((error: unknown) => ({
          failure: errorMessage(error),
        }));
        if (controller.signal.aborted) return;
        const entry = { fetchedAtMs: Date.now(), result };
        setSummaries((previous) => new Map(previous).set(subject, entry));
      }
    };

    const timer = setTimeout(() => {
      for (let worker = 0; worker < MAX_CONCURRENT_SUMMARIES; worker++) void runWorker();
    }, SCROLL_DEBOUNCE_MS);
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
    // If `summaries` were a dependency, each result would abort the other requests.
  }, [subjectsKey, refreshTrigger]);

  return summaries;
}

function isFresh(entry: CachedSummary | undefined): boolean {
  return entry !== undefined && Date.now() - entry.fetchedAtMs <= MAX_SUMMARY_AGE_MS;
}

async function fetchSummary(subject: string, abortSignal: AbortSignal): Promise<Summary> {
  const [latestVersion, config] = await Promise.all([
    fetchFromRegistry('version', { subject }, abortSignal),
    fetchFromRegistry('config', { subject }, abortSignal),
  ]);
  return {
    format: SCHEMA_TYPE_TITLES[getSchemaType(latestVersion)],
    compatibilityLevel: config.compatibilityLevel,
    latestVersion: latestVersion.version,
    schemaId: latestVersion.id,
  };
}
