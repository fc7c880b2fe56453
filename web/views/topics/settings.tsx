/** The settings of a topic. One of them can be open, with its documentation and a form. */
import { useState } from 'preact/hooks';
import type { topicSettings } from '../../../src/tools/console/topics/detail';
import { post, type ResponseOf } from '../../lib/api';
import { formatBytes, formatDuration, visible } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { param, setParams } from '../../lib/route';
import {
  announce,
  Badge,
  Checkbox,
  Form,
  IfWritable,
  Loaded,
  Name,
  ottlaCommand,
  Search,
  TextField,
} from '../../ui';

type Setting = ResponseOf<typeof topicSettings>[number];

const SOURCES: Partial<Record<Setting['source'], string>> = {
  topic: 'this topic',
  broker: 'broker',
  'all-brokers': 'all brokers',
  startup: 'broker',
};
const MAX_INT64 = '9223372036854775807';
const isOwn = ({ source }: Setting) => source === 'topic';

export function Settings({ topic }: { topic: string }) {
  const read = useRead<Setting[]>('/topics/settings', { topic });
  const search = param('searchSettings') ?? '';
  return (
    <>
      <div class="row">
        <Search
          label="Search settings"
          value={search}
          onInput={(text) => setParams({ searchSettings: text || undefined }, { replace: true })}
        />
      </div>
      <Loaded read={read}>
        {(all) => {
          const shown = all.filter(({ name }) => name.includes(search.trim().toLowerCase()));
          if (shown.length === 0)
            return <p class="muted">None of the {all.length} settings matches the search.</p>;
          return (
            <ul class="topic-settings" aria-label="Settings">
              {shown
                .sort((one, other) => Number(isOwn(other)) - Number(isOwn(one)))
                .map((setting) => (
                  <Row key={setting.name} topic={topic} setting={setting} />
                ))}
            </ul>
          );
        }}
      </Loaded>
    </>
  );
}

function Row({ topic, setting }: { topic: string; setting: Setting }) {
  const { name, value, source, documentation, defaultValue, inherited, isSensitive } = setting;
  const isOpen = param('setting') === name;
  return (
    <li>
      <button
        type="button"
        aria-expanded={isOpen}
        onClick={() => setParams({ setting: !isOpen && name })}
      >
        <Name text={name} />
        {source !== 'default' && (
          <Badge tone={isOwn(setting) ? 'accent' : 'neutral'}>{SOURCES[source] ?? source}</Badge>
        )}
        <span class="spacer" />
        <span class="topic-setting-meaning">{meaningOf(name, value)}</span>
        {value === null ? (
          <span class="muted">{isSensitive ? 'hidden' : 'not set'}</span>
        ) : (
          <Name text={value} />
        )}
      </button>
      {isOpen && (
        <div class="stack">
          <p>
            {withoutMarkup(documentation ?? '')}{' '}
            <span class="muted">
              {defaultValue !== null && (
                <>
                  The default is <code>{visible(defaultValue) || 'empty'}</code>.{' '}
                </>
              )}
              {inherited && (
                <>
                  The broker has{' '}
                  <code>{visible(`${inherited.name}=${inherited.value ?? ''}`)}</code>.
                </>
              )}
            </span>
          </p>
          <IfWritable>
            <Change topic={topic} setting={setting} />
          </IfWritable>
        </div>
      )}
    </li>
  );
}

/** Apache Kafka writes its documentation in HTML, and ottla in Markdown. */
const withoutMarkup = (text: string): string =>
  visible(text.replace(/<\/?[a-z][^>]*>|`/g, ''), { keepLines: true });

/** For example `7 d` for 604800000 milliseconds. */
function meaningOf(name: string, value: string | null): string | undefined {
  const format = name.endsWith('.ms') ? formatDuration : name.endsWith('.bytes') && formatBytes;
  if (!format) return undefined;
  if (value === MAX_INT64 || (value === '-1' && name.startsWith('retention.'))) return 'no limit';
  return Number(value) >= 1000 ? format(Number(value)) : undefined;
}

function Change({ topic, setting }: { topic: string; setting: Setting }) {
  const { name } = setting;
  const [value, setValue] = useState(setting.value ?? '');
  const [inherits, setInherits] = useState(false);
  const close = () => setParams({ setting: undefined });
  const save = async () => {
    await post('/topics/change-setting', { topic, name, value: inherits ? null : value });
    announce(`Changed ${name} of ${topic}.`);
    close();
  };
  const args = inherits
    ? ['delete', 'topic', topic, name]
    : ['set', 'topic', topic, `${name}=${value}`];
  const effect = lossFrom(setting, inherits ? undefined : value);
  return (
    <Form
      submit="Save"
      onSubmit={save}
      onCancel={close}
      effect={effect}
      isDestructive={effect !== undefined}
      command={ottlaCommand(['configs', ...args])}
    >
      {!inherits && (
        <TextField label="Value" value={value} onInput={setValue} hint={meaningOf(name, value)} />
      )}
      {isOwn(setting) && (
        <Checkbox label="Reset to the broker's value" value={inherits} onChange={setInherits} />
      )}
    </Form>
  );
}

/** Warns if a change can delete messages. `next` is undefined for the value of the broker. */
function lossFrom({ name, value }: Setting, next: string | undefined): string | undefined {
  if (!['retention.ms', 'retention.bytes', 'cleanup.policy'].includes(name) || next === value)
    return undefined;
  if (next === undefined) return "The broker's value may delete messages that the topic keeps now.";
  if (name === 'cleanup.policy')
    return 'The new policy also applies to existing messages, and may delete some.';
  const limit = Number(next || Number.NaN);
  const isLower = limit >= 0 && (Number(value) < 0 || limit < Number(value));
  if (!isLower) return undefined;
  const lost =
    name === 'retention.ms'
      ? `messages that are older than ${formatDuration(limit)}`
      : `the oldest messages of partitions above ${formatBytes(limit)}`;
  return `Unless the topic is only compacted, this deletes ${lost}.`;
}
