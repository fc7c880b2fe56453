/** The input for a topic name, which the toolbar and the forms of the Messages view share. */
import { useState } from 'preact/hooks';
import { MAX_TOPIC_LENGTH } from '../../../src/base/ids';
import type { topicNames } from '../../../src/tools/console/messages';
import type { ResponseOf } from '../../lib/api';
import { NO_POLLING, useRead } from '../../lib/hooks';
import { ComboBox } from '../../ui';
import { stripWildcard } from './query';

const MAX_SUGGESTIONS = 50;
/** A filter can end with a wildcard. */
const MAX_INPUT_LENGTH = MAX_TOPIC_LENGTH + '*'.length;

interface TopicInputProps {
  value: string;
  onInput: (topic: string) => void;
  /** A filter is optional and labels itself. Any other input is required, and needs a `Field`. */
  isFilter?: boolean;
}

/** An input that suggests existing topics. It loads their names whenever it gets the focus. */
export function TopicInput({ value, onInput, isFilter = false }: TopicInputProps) {
  const [hasFocus, setHasFocus] = useState(false);
  const path = hasFocus ? '/messages/topics' : undefined;
  const { data: topics = [] } = useRead<ResponseOf<typeof topicNames>>(path, {}, NO_POLLING);

  const searchText = stripWildcard(value);
  const suggestions = topics
    .filter((topic) => topic.includes(searchText) && topic !== value)
    .sort()
    .slice(0, MAX_SUGGESTIONS);

  return (
    <ComboBox
      class="topic-input"
      suggestions={suggestions}
      aria-label={isFilter ? 'Filter by topic' : undefined}
      placeholder={isFilter ? 'Topic or prefix' : undefined}
      required={!isFilter}
      maxLength={MAX_INPUT_LENGTH}
      value={value}
      onFocus={() => setHasFocus(true)}
      onBlur={() => setHasFocus(false)}
      onInput={(text) => onInput(text.trim())}
    />
  );
}
