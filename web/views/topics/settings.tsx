/**
 * The Settings tab of a topic. The URL parameter `setting` names the expanded row, which shows the
 * setting's documentation and a form to change it.
 */
import { useState } from 'preact/hooks';
import type { topicSettings } from '../../../src/tools/console/topics/detail';
import { post, type ResponseOf } from '../../lib/api';
import { escapeInvisible, formatBytes, formatDuration } from '../../lib/format';
import { useRead } from '../../lib/hooks';
import { getParam, setParams } from '../../lib/route';
import {
  announce,
  Badge,
  buildOttlaCommand,
  Checkbox,
  Form,
  IfWritable,
  Loaded,
  Name,
  Search,
  TextField,
} from '../../ui';

type Setting = ResponseOf<typeof topicSettings>[number];

/** To a topic, it makes no difference whether the broker got its value at startup or later. */
const SOURCE_LABELS: Partial<Record<Setting['source'], string>> = {
  topic: 'this topic',
  broker: 'broker',
  'all-brokers': 'all brokers',
  startup: 'broker',
};
const MAX_INT64 = '9223372036854775807';
/** Fewer milliseconds or bytes than this are readable without a larger unit. */
const MIN_VALUE_TO_HUMANIZE = 1000;
/** A change to one of these settings can delete existing messages. */
const CLEANUP_SETTINGS = ['retention.ms', 'retention.bytes', 'cleanup.policy'];
/** Matches HTML tags, which Kafka's documentation has, and the backticks of ottla's Markdown. */
const MARKUP = /<\/?[a-z][^>]*>|`/g;

/** A searchable list of all settings. Those that the topic overrides come first. */
export function Settings({ topic }: { topic: string }) {
  const settingsRead = useRead<Setting[]>('/topics/settings', { topic });
  const search = getParam('searchSettings') ?? '';
  return (
    <>
      <div class="row">
        <Search
          label="Search settings"
          value={search}
          onInput={(text) => setParams({ searchSettings: text || undefined }, { replace: true })}
        />
      </div>
      <Loaded read={settingsRead}>
        {(settings) => <SettingList topic={topic} settings={settings} search={search} />}
      </Loaded>
    </>
  );
}

interface SettingListProps {
  topic: string;
  settings: readonly Setting[];
  search: string;
}

function SettingList({ topic, settings, search }: SettingListProps) {
  const searchTerm = search.trim().toLowerCase();
  const matches = settings.filter(({ name }) => name.includes(searchTerm));
  if (matches.length === 0) {
    return <p class="muted">None of the {settings.length} settings matches the search.</p>;
  }

  const overrides = matches.filter(isOverride);
  const inheritedSettings = matches.filter((setting) => !isOverride(setting));
  return (
    <ul class="topic-settings" aria-label="Settings">
      {[...overrides, ...inheritedSettings].map((setting) => (
        <SettingRow key={setting.name} topic={topic} setting={setting} />
      ))}
    </ul>
  );
}

interface SettingProps {
  topic: string;
  setting: Setting;
}

function SettingRow({ topic, setting }: SettingProps) {
  const { name, value, source, isSensitive } = setting;
  const isExpanded = getParam('setting') === name;
  const toggle = () => setParams({ setting: isExpanded ? undefined : name });
  const sourceTone = isOverride(setting) ? 'accent' : 'neutral';
  const placeholder = isSensitive ? 'hidden' : 'not set';

  return (
    <li>
      <button type="button" aria-expanded={isExpanded} onClick={toggle}>
        <Name text={name} />
        {source !== 'default' && <Badge tone={sourceTone}>{SOURCE_LABELS[source] ?? source}</Badge>}
        <span class="spacer" />
        <span class="topic-setting-meaning">{humanizeValue(name, value)}</span>
        {value === null ? <span class="muted">{placeholder}</span> : <Name text={value} />}
      </button>
      {isExpanded && (
        <div class="stack">
          <Documentation setting={setting} />
          <IfWritable>
            <SettingForm topic={topic} setting={setting} />
          </IfWritable>
        </div>
      )}
    </li>
  );
}

function Documentation({ setting }: { setting: Setting }) {
  const { documentation, defaultValue, inherited } = setting;
  const plainText = documentation?.replace(MARKUP, '') ?? '';
  return (
    <p>
      {escapeInvisible(plainText, { keepLines: true })}{' '}
      <span class="muted">
        {defaultValue !== null && (
          <>
            The default is <code>{escapeInvisible(defaultValue) || 'empty'}</code>.{' '}
          </>
        )}
        {inherited && (
          <>
            The broker has{' '}
            <code>{escapeInvisible(`${inherited.name}=${inherited.value ?? ''}`)}</code>.
          </>
        )}
      </span>
    </p>
  );
}

function SettingForm({ topic, setting }: SettingProps) {
  const { name } = setting;
  const [text, setText] = useState(setting.value ?? '');
  const [shouldReset, setShouldReset] = useState(false);

  // Null removes the topic's override.
  const newValue = shouldReset ? null : text;
  const warning = describeDataLoss(setting, newValue);
  const commandArgs = shouldReset
    ? ['configs', 'delete', 'topic', topic, name]
    : ['configs', 'set', 'topic', topic, `${name}=${text}`];

  const close = () => setParams({ setting: undefined });
  const save = async () => {
    await post('/topics/change-setting', { topic, name, value: newValue });
    announce(`Changed ${name} of ${topic}.`);
    close();
  };

  return (
    <Form
      submitLabel="Save"
      onSubmit={save}
      onCancel={close}
      effect={warning}
      isDestructive={warning !== undefined}
      command={buildOttlaCommand(commandArgs)}
    >
      {!shouldReset && (
        <TextField label="Value" value={text} onInput={setText} hint={humanizeValue(name, text)} />
      )}
      {isOverride(setting) && (
        <Checkbox
          label="Reset to the broker's value"
          value={shouldReset}
          onChange={setShouldReset}
        />
      )}
    </Form>
  );
}

function isOverride({ source }: Setting): boolean {
  return source === 'topic';
}

/** Restates a duration or size, such as `7 d` for 604800000. Returns undefined for other values. */
function humanizeValue(name: string, value: string | null): string | undefined {
  if (value === null) return undefined;
  const isDuration = name.endsWith('.ms');
  if (!isDuration && !name.endsWith('.bytes')) return undefined;

  const isUnlimitedRetention = name.startsWith('retention.') && value === '-1';
  if (isUnlimitedRetention || value === MAX_INT64) return 'no limit';

  const amount = Number(value);
  if (Number.isNaN(amount) || amount < MIN_VALUE_TO_HUMANIZE) return undefined;
  return isDuration ? formatDuration(amount) : formatBytes(amount);
}

/** Warns if the change can delete messages. A `newValue` of null restores the broker's value. */
function describeDataLoss({ name, value }: Setting, newValue: string | null): string | undefined {
  if (!CLEANUP_SETTINGS.includes(name)) return undefined;
  if (newValue === null) return "The broker's value may delete messages that the topic keeps now.";
  if (newValue === value) return undefined;
  if (name === 'cleanup.policy') {
    return 'The new policy also applies to existing messages, and may delete some.';
  }

  // Only the two retention limits remain. `Number` would read an empty input as a limit of 0.
  if (value === null || newValue === '') return undefined;
  const newLimit = Number(newValue);
  if (Number.isNaN(newLimit) || !isStricterLimit(newLimit, Number(value))) return undefined;
  const lostMessages =
    name === 'retention.ms'
      ? `messages that are older than ${formatDuration(newLimit)}`
      : `the oldest messages of partitions above ${formatBytes(newLimit)}`;
  return `Unless the topic is only compacted, this deletes ${lostMessages}.`;
}

/** Compares two retention limits. A negative limit means unlimited. */
function isStricterLimit(newLimit: number, oldLimit: number): boolean {
  return newLimit >= 0 && (oldLimit < 0 || newLimit < oldLimit);
}
