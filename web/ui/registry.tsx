/** Components about the schema registry that several views share. */
import { info } from '../lib/info';
import { schemaHref } from '../lib/registry';
import { Code, ottlaCommand } from './controls';
import { NameLink } from './values';

export const SubjectLink = ({
  subject,
  version,
}: {
  subject: string;
  version?: number | undefined;
}) => <NameLink text={subject} to={schemaHref(subject, version)} />;

export const HowToConnect = () =>
  info().isInBroker ? (
    <>
      <p>Start ottla with its own registry:</p>
      <Code text="npx ottla start --registry-port 8081" label="Copy the command" />
      <p>
        In a test, use <code>startBroker({'{ registry: true }'})</code>. For a registry that runs
        elsewhere, set <code>ottla.registry.url</code>.
      </p>
    </>
  ) : (
    <>
      <p>Start the console with the address of your registry:</p>
      <Code
        text={`npx ${ottlaCommand(['console', '--registry-url', 'URL'])}`}
        label="Copy the command"
      />
    </>
  );
