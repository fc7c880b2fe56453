/** One subject: a version of its schema, what has changed, and the check of a new schema. */
import { Fragment } from 'preact';
import { useMemo, useRef } from 'preact/hooks';
import type { topicNames } from '../../../src/tools/console/messages';
import type { RequestError, ResponseOf } from '../../lib/api';
import { useRead } from '../../lib/hooks';
import { TYPE_TITLES, topicOf, typeOf, useRegistry, type Version } from '../../lib/registry';
import { href, param, setParams } from '../../lib/route';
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
import { Check } from './check';
import { Difference, Source } from './source';
import { linesOf } from './text';

const TABS = { schema: 'Schema', changes: 'Changes', check: 'Check a new schema' };

export function SubjectDetail({ subject, onClose }: { subject: string; onClose: () => void }) {
  // Records outlive their versions, and link to them.
  const all = useRegistry('versions', { subject, deleted: true });
  const live = useRegistry('versions', { subject });
  const config = useRegistry('config', { subject });
  const topics = useRead<ResponseOf<typeof topicNames>>('/messages/topics', {}, 0);
  const topic = topics.data?.find((name) => name === topicOf(subject));
  const isSettled = (live.data ?? live.error) !== undefined;
  const latest = live.data?.at(-1) ?? (isSettled ? all.data?.at(-1) : undefined);
  const version = Number(param('version')) || latest;
  const read = useRegistry('version', version !== undefined && { subject, version, deleted: true });
  // While another version loads, this one stays, and so does the focus.
  const last = useRef(read);
  if (read.data || read.error) last.current = read;
  const tab =
    (Object.keys(TABS) as (keyof typeof TABS)[]).find((name) => name === param('tab')) ?? 'schema';
  const isDeleted = (number: number) =>
    live.data ? !live.data.includes(number) : (live.error as RequestError)?.status === 404;
  const titles = (all.data ?? []).map((number) => {
    const state = isDeleted(number) ? ' (deleted)' : number === latest ? ' (latest)' : '';
    return [number, `Version ${number}${state}`] as const;
  });
  const actions = all.data && (
    <>
      {topic && (
        <a class="button" href={href('messages', { topic })}>
          Messages
        </a>
      )}
      <Select<string>
        label="Version"
        value={String(version)}
        options={Object.fromEntries(titles)}
        onChange={(chosen) => setParams({ version: chosen, with: undefined })}
      />
    </>
  );
  const level = config.data?.compatibilityLevel;
  return (
    <Detail label="Subject" title={<Name text={subject} />} actions={actions} onClose={onClose}>
      <Loaded read={all.data ? last.current : { data: undefined, error: all.error }}>
        {(found) => (
          <>
            <Facts
              facts={{
                Format: TYPE_TITLES[typeOf(found)],
                Version: (
                  <span class="cell">
                    {found.version}
                    {isDeleted(found.version) && <Badge>deleted</Badge>}
                  </span>
                ),
                'Schema id': found.id,
                Compatibility: level ?? <Unknown why={config.error?.message} />,
                Topic: topic && <TopicLink topic={topic} />,
              }}
            />
            <Tabs
              label="About the subject"
              tabs={TABS}
              value={tab}
              onChange={(next) => setParams({ tab: next })}
            />
            <Fragment key={found.version}>
              {tab === 'schema' && <Schema found={found} />}
              {tab === 'changes' && <Changes found={found} titles={titles} />}
            </Fragment>
            {tab === 'check' && <Check like={found} level={level} />}
          </>
        )}
      </Loaded>
    </Detail>
  );
}

const REFERENCE_COLUMNS: Column<NonNullable<Version['references']>[number]>[] = [
  { title: 'Name', cell: ({ name }) => <Name text={name} /> },
  { title: 'Subject', cell: (reference) => <SubjectLink {...reference} /> },
  { title: 'Version', width: 76, isNumber: true, cell: ({ version }) => version },
];

function Schema({ found: { schema, references = [], metadata } }: { found: Version }) {
  const text = useMemo(() => `${linesOf(schema).join('\n')}\n`, [schema]);
  return (
    <>
      {references.length > 0 && (
        <Section title="References">
          <Table
            label="References"
            columns={REFERENCE_COLUMNS}
            rows={references}
            keyOf={({ name }) => name}
            maxRows={6}
          />
        </Section>
      )}
      {metadata && (
        <Section title="Metadata">
          <Source schema={JSON.stringify(metadata)} />
        </Section>
      )}
      <Section title="Text" actions={<CopyButton text={text} label="Copy the schema" />}>
        <Source schema={schema} />
      </Section>
    </>
  );
}

function Changes(props: { found: Version; titles: (readonly [number, string])[] }) {
  const { found } = props;
  const others = props.titles.filter(([number]) => number !== found.version);
  const nearest = others.findLast(([number]) => number < found.version) ?? others[0];
  const version = Number(param('with')) || (nearest?.[0] ?? 0);
  const { subject } = found;
  const read = useRegistry('version', version > 0 && { subject, version, deleted: true });
  if (others.length === 0) return <p class="muted">This subject has only one version.</p>;
  const select = (
    <Select<string>
      label="Compare with"
      value={String(version)}
      options={Object.fromEntries(others)}
      onChange={(chosen) => setParams({ with: chosen })}
    />
  );
  const [from, to] = [Math.min(version, found.version), Math.max(version, found.version)];
  return (
    <Section
      title={`From version ${from} to ${to}`}
      actions={
        <span class="row">
          <span class="muted">Compare with</span>
          {select}
        </span>
      }
    >
      <Loaded read={read}>
        {(other) =>
          from === version ? (
            <Difference before={other} after={found} />
          ) : (
            <Difference before={found} after={other} />
          )
        }
      </Loaded>
    </Section>
  );
}
