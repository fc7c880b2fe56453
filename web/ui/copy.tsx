/** Controls that copy text to the clipboard. */
import { useEffect, useState } from 'preact/hooks';
import { writeToClipboard } from '../lib/clipboard';
import { Button, type IconName } from './controls';

/** What a button shows, and tells screen readers, after a click. */
interface Feedback {
  readonly icon: IconName;
  readonly message: string;
}

const SUCCESS: Feedback = { icon: 'check', message: 'Copied' };
const FAILURE: Feedback = { icon: 'close', message: 'Could not copy' };
const FEEDBACK_DURATION_MS = 1500;

interface CopyButtonProps {
  /** The text to copy. */
  text: string;
  /** The tooltip and accessible name, for example `Copy the address`. */
  label: string;
  /** Also shows the label next to the icon. */
  showsLabel?: boolean;
  icon?: IconName;
}

/** A button that copies text, and briefly shows whether that has worked. */
export function CopyButton({ text, label, showsLabel, icon = 'copy' }: CopyButtonProps) {
  const [feedback, setFeedback] = useState<Feedback>();

  useEffect(() => {
    if (feedback === undefined) return undefined;
    const timer = setTimeout(() => setFeedback(undefined), FEEDBACK_DURATION_MS);
    return () => clearTimeout(timer);
  }, [feedback]);

  const copy = () =>
    writeToClipboard(text).then(
      () => setFeedback(SUCCESS),
      () => setFeedback(FAILURE),
    );

  return (
    <Button
      kind="quiet"
      icon={feedback?.icon ?? icon}
      aria-label={label}
      title={label}
      onClick={copy}
    >
      {showsLabel && label}
      <span class="unseen" aria-live="polite">
        {feedback?.message}
      </span>
    </Button>
  );
}

/** A button that copies the command line equivalent of what the user sees or does. */
export function CopyCommand({ command }: { command: string }) {
  return <CopyButton text={command} label="Copy as command" icon="terminal" showsLabel />;
}

interface CodeProps {
  text: string;
  /** The label of the copy button. */
  label?: string;
}

/** A block of code, such as a command, with a button that copies it. */
export function Code({ text, label = 'Copy' }: CodeProps) {
  return (
    <div class="code">
      <pre>{text}</pre>
      <CopyButton text={text} label={label} />
    </div>
  );
}
