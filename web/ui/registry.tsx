/** Components about the schema registry that several views share. */
import { getServerInfo } from '../lib/info';
import { buildHref } from '../lib/route';
import { buildOttlaCommand } from './command';
import { Code } from './copy';
import { NameLink } from './names';

interface SubjectLinkProps {
  subject: string;
  /** The version to open. The default is the latest. */
  version?: number | undefined;
}

/** Links to a subject in the Schemas view. */
export function SubjectLink({ subject, version }: SubjectLinkProps) {
  return <NameLink text={subject} to={buildHref('schemas', { subject, version })} />;
}

/** Explains how to add a registry, which differs for a broker's console and a standalone one. */
export function RegistrySetupHelp() {
  if (getServerInfo().isInBroker) {
    return (
      <>
        <p>Start ottla with its own registry:</p>
        <Code text="npx --no-install ottla start --registry-port 8081" label="Copy the command" />
        <p>
          In a test, use <code>startBroker({'{ registry: true }'})</code>. For a registry that runs
          elsewhere, set <code>ottla.registry.url</code>.
        </p>
      </>
    );
  }

  const command = buildOttlaCommand(['console', '--registry-url', 'URL']);
  return (
    <>
      <p>Start the console with the address of your registry:</p>
      <Code text={`npx --no-install ${command}`} label="Copy the command" />
    </>
  );
}
