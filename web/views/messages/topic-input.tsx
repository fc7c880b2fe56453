/** The input for a topic name, which the toolbar and the forms of the Messages view share. */
import { useId, useState } from 'preact/hooks';
import type { topicNames } from '../../../src/tools/console/messages';
import type { ResponseOf } from '../../lib/api';
import { NO_POLLING, useRead } from '../../lib/hooks';
import { Suggestions } from '../../ui';
import { stripWildcard } from './query';

const MAX_SUGGESTIONS = 50;
/** A topic name has at most 249 characters, and a filter can add a `*`. */
const MAX_INPUT_LENGTH = 250;

interface TopicInputProps {
  value: string;
  onInput: (topic: string) => void;
  /** A filter is optional and labels itself. Any other input is required, and needs a `Field`. */
  isFilter?: boolean;
}

/** An input that suggests existing topics. It loads their names whenever it gets the focus. */
export function TopicInput({ value, onInput, isFilter = false }: TopicInputProps) {
  const suggestionsId = useId();
  const [hasFocus, setHasFocus] = useState(false);
  const path = hasFocus ? '/messages/topics' : undefined;
  const { data: topics = [] } = useRead<ResponseOf<typeof topicNames>>(path, {}, NO_POLLING);

  const searchText = stripWildcard(value);
  const suggestions = topics
    .filter((topic) => topic.includes(searchText) && topic !== value)
    .sort()
    .slice(0, MAX_SUGGESTIONS);

  return (
    <>
      <input
        class="topic-input"
        list={suggestionsId}
        aria-label={isFilter ? 'Filter by topic' : undefined}
        placeholder={isFilter ? 'Topic or prefix' : undefined}
        required={!isFilter}
        maxLength={MAX_INPUT_LENGTH}
        spellcheck={false}
        autocomplete="off"
        value={value}
        onFocus={() => setHasFocus(true)}
        onBlur={() => setHasFocus(false)}
        onInput={(event) => onInput(event.currentTarget.value.trim())}
      />
      <Suggestions id={suggestionsId} values={suggestions} />
    </>
  );
}
