/** Components about the schema registry that several views share. */
import { info } from '../lib/info';
import { href } from '../lib/route';
import { ottlaCommand } from './command';
import { Code } from './copy';
import { NameLink } from './names';

interface SubjectLinkProps {
  subject: string;
  /** The version to open. The default is the latest. */
  version?: number | undefined;
}

/** Links to a subject in the Schemas view. */
export function SubjectLink({ subject, version }: SubjectLinkProps) {
  return <NameLink text={subject} to={href('schemas', { subject, version })} />;
}

/** Explains how to add a registry, which differs for a broker's console and a standalone one. */
export function HowToConnect() {
  if (info().isInBroker) {
    return (
      <>
        <p>Start ottla with its own registry:</p>
        <Code text="npx ottla start --registry-port 8081" label="Copy the command" />
        <p>
          In a test, use <code>startBroker({'{ registry: true }'})</code>. For a registry that runs
          elsewhere, set <code>ottla.registry.url</code>.
        </p>
      </>
    );
  }

  const command = ottlaCommand(['console', '--registry-url', 'URL']);
  return (
    <>
      <p>Start the console with the address of your registry:</p>
      <Code text={`npx ${command}`} label="Copy the command" />
    </>
  );
}
