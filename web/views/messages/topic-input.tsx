/** A field for the name of a topic, with suggestions. */
import { useId, useState } from 'preact/hooks';
import type { topicNames } from '../../../src/tools/console/messages';
import type { ResponseOf } from '../../lib/api';
import { useRead } from '../../lib/hooks';

const MAX_SUGGESTIONS = 50;

interface TopicInputProps {
  value: string;
  onInput: (topic: string) => void;
  /** Without it, the field is required, and needs a `Field` around it. */
  placeholder?: string;
}

export function TopicInput({ value, onInput, placeholder }: TopicInputProps) {
  const id = useId();
  const [hasFocus, setFocus] = useState(false);
  const { data = [] } = useRead<ResponseOf<typeof topicNames>>(
    hasFocus ? '/messages/topics' : undefined,
    {},
    0,
  );
  const suggestions = data
    .filter((name) => name.includes(value.replace(/\*$/, '')) && name !== value)
    .sort();
  return (
    <>
      <input
        class="topic-input"
        list={id}
        aria-label={placeholder && 'Filter by topic'}
        placeholder={placeholder}
        required={!placeholder}
        maxLength={250}
        spellcheck={false}
        autocomplete="off"
        value={value}
        onFocus={() => setFocus(true)}
        onBlur={() => setFocus(false)}
        onInput={(event) => onInput(event.currentTarget.value.trim())}
      />
      <datalist id={id}>
        {suggestions.slice(0, MAX_SUGGESTIONS).map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </>
  );
}
