/** The controls that keys, values and headers have in common in the record pane. */
import type { Field } from '../../../../src/base/record-filter';
import { Button, CopyButton, Select } from '../../../ui';
import { getChosenFormat, setChosenFormat } from '../query';
import type { PayloadProps } from './payload';

/** Each click on "Show more" multiplies the rendered amount by this. */
export const SHOW_MORE_FACTOR = 4;

const AUTOMATIC = 'auto';
const MAX_LABEL_NAME_LENGTH = 100;

/** Lets the user choose the format of this field for all records of the topic. */
export function FormatSelect({ record, field, payload }: PayloadProps) {
  const { topic, formats: formatTitles } = record;
  const chosenFormat = getChosenFormat(topic, field);
  const detectedFormat = payload.jsonTree ? 'json' : payload.encoding;
  const currentTitle = formatTitles[payload.format ?? detectedFormat];
  // Once the user has chosen a format, the response no longer tells what would be automatic.
  const automaticTitle = chosenFormat ? 'Automatic' : `${currentTitle} (automatic)`;

  return (
    <Select<string>
      label={`Format of the ${describeField(field)}`}
      value={chosenFormat ?? AUTOMATIC}
      options={{ [AUTOMATIC]: automaticTitle, ...formatTitles }}
      onChange={(format) =>
        setChosenFormat(topic, field, format === AUTOMATIC ? undefined : format)
      }
    />
  );
}

/** Copies the text of a payload, or its base64 if it is binary. */
export function CopyPayloadButton({ field, payload }: Omit<PayloadProps, 'record'>) {
  const name = describeField(field);
  if (payload.isBinary) {
    return <CopyButton text={payload.base64} label={`Copy the ${name} in base64`} />;
  }
  return <CopyButton text={payload.text} label={`Copy the ${name}`} />;
}

/** The button below truncated content. The `div` keeps a flex column from stretching it. */
export function ShowMoreButton({ onClick }: { onClick: () => void }) {
  return (
    <div>
      <Button onClick={onClick}>Show more</Button>
    </div>
  );
}

function describeField({ source, name }: Field): string {
  return name === undefined ? source : `header ${name.slice(0, MAX_LABEL_NAME_LENGTH)}`;
}
