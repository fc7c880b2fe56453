/** The Schemas view: the subjects of the registry, and beside them one subject. */
import './schemas.css';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { formatNumber, plural } from '../../lib/format';
import { info } from '../../lib/info';
import { getRegistry, REGISTRY_MS, TYPE_TITLES, typeOf, useRegistry } from '../../lib/registry';
import { hrefWith, param, setParams } from '../../lib/route';
import {
  Code,
  type Column,
  Empty,
  HowToConnect,
  Loaded,
  NameLink,
  Page,
  Search,
  Table,
  Unknown,
} from '../../ui';
import { SubjectDetail } from './detail';

const SCROLL_MS = 100;
const REQUESTS_AT_ONCE = 2;

/** The parameters that open a subject, and close what belonged to the one before. */
const opening = (subject: string | undefined) => ({ subject, version: undefined, with: undefined });

export default function Schemas() {
  if (info().hasRegistry) return <Subjects />;
  return (
    <Page title="Schemas">
      <Empty title="No schema registry is connected">
        <p>
          With a registry, the console shows and searches the fields of Avro and Protobuf records,
          and lists their schemas.
        </p>
        <HowToConnect />
      </Empty>
    </Page>
  );
}

function Subjects() {
  const read = useRegistry('subjects');
  const [subject, search = ''] = [param('subject'), param('search')];
  const all = read.data ?? [];
  const rows = useMemo(() => {
    const wanted = search.trim().toLowerCase();
    return all.filter((name) => name.toLowerCase().includes(wanted)).sort();
  }, [read.data, search]);
  const [range, setRange] = useState([0, 0]);
  const summaries = useSummaries(rows.slice(...range), read.data);
  const toolbar = (
    <Search
      label="Search subjects"
      value={search}
      onInput={(text) => setParams({ search: text || undefined }, { replace: true })}
      onEnter={() => rows[0] !== undefined && setParams(opening(rows[0]))}
    />
  );
  const detail = subject !== undefined && (
    <SubjectDetail key={subject} subject={subject} onClose={() => setParams(opening(undefined))} />
  );
  const some = rows.length < all.length ? `${formatNumber(rows.length)} of ` : '';
  const footer = all.length > 0 && `${some}${plural(all.length, 'subject')}`;
  return (
    <Page title="Schemas" toolbar={toolbar} detail={detail} footer={footer}>
      <Loaded read={read}>
        {() =>
          all.length === 0 ? (
            <NoSubjects />
          ) : (
            <Table
              label="Subjects"
              columns={columnsFor(summaries)}
              rows={rows}
              keyOf={(name) => name}
              selected={subject}
              onOpen={(name) => setParams(opening(name))}
              onRange={(first, end) => setRange([first, end])}
              empty={`None of the ${plural(all.length, 'subject')} matches the search.`}
            />
          )
        }
      </Loaded>
    </Page>
  );
}

const NoSubjects = () => (
  <Empty title="No subjects yet">
    <p>
      A serializer registers its schema with its first record. Or set{' '}
      <code>SCHEMA_REGISTRY_URL</code>, and register one from a file:
    </p>
    <Code text="npx ottla schemas register orders-value order.avsc" label="Copy the command" />
  </Empty>
);

async function summaryOf(subject: string, abort: AbortSignal) {
  const [latest, config] = await Promise.all([
    getRegistry('version', { subject }, abort),
    getRegistry('config', { subject }, abort),
  ]);
  const { version, id } = latest;
  return { format: TYPE_TITLES[typeOf(latest)], version, id, level: config.compatibilityLevel };
}

type Summary = Awaited<ReturnType<typeof summaryOf>>;
type Summaries = ReadonlyMap<string, { readonly atMs: number; readonly found: Summary | Error }>;

/**
 * The API describes many subjects only together with all their schemas. So this requests the
 * visible rows, and again from time to time when there is a new `listing`.
 */
function useSummaries(subjects: readonly string[], listing: unknown): Summaries {
  const [summaries, setSummaries] = useState<Summaries>(new Map());
  useEffect(() => {
    const stop = new AbortController();
    const ageOf = (subject: string) => Date.now() - (summaries.get(subject)?.atMs ?? 0);
    const due = subjects.filter((subject) => ageOf(subject) > 2 * REGISTRY_MS);
    const work = async () => {
      for (let next = due.shift(); next !== undefined; next = due.shift()) {
        const subject = next;
        const found = await summaryOf(subject, stop.signal).catch((error: Error) => error);
        if (stop.signal.aborted) return;
        setSummaries((old) => new Map(old).set(subject, { atMs: Date.now(), found }));
      }
    };
    const timer = setTimeout(() => Array.from({ length: REQUESTS_AT_ONCE }, work), SCROLL_MS);
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [JSON.stringify(subjects), listing]);
  return summaries;
}

function columnsFor(summaries: Summaries): Column<string>[] {
  const column = (title: string, width: number, name: keyof Summary): Column<string> => ({
    title,
    width,
    isNumber: name === 'version' || name === 'id',
    isOptional: name !== 'format',
    cell(subject) {
      const found = summaries.get(subject)?.found;
      if (found instanceof Error) return <Unknown why={found.message} />;
      return found && (found[name] ?? <Unknown />);
    },
  });
  return [
    {
      title: 'Subject',
      minWidth: 240,
      cell: (subject) => <NameLink text={subject} to={hrefWith(opening(subject))} />,
    },
    column('Format', 120, 'format'),
    column('Compatibility', 190, 'level'),
    column('Latest version', 116, 'version'),
    column('Schema id', 100, 'id'),
  ];
}
