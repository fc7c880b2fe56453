/** Asks for the token if the tab has none, or if the server has rejected it. */
import { useState } from 'preact/hooks';
import { parseTokenLink, setToken, token } from '../lib/token';
import { Form, Notice, TextField } from '../ui';

/** A form that accepts either the token or the whole link that ottla prints. */
export function TokenPage() {
  const [text, setText] = useState('');

  const submitToken = () => {
    const linkOrToken = text.trim();
    setToken(parseTokenLink(linkOrToken) ?? linkOrToken);
  };

  return (
    <main class="token-page">
      <img src="icon.svg" alt="" width={32} height={32} />
      <h1>This console needs a token</h1>
      {token.value !== undefined && (
        <Notice tone="warning">
          <strong>The token was rejected.</strong> ottla generates a new one each time it starts,
          unless you have set your own.
        </Notice>
      )}
      <p>
        ottla prints a link with the token when it starts. In a test, the link is{' '}
        <code>broker.consoleUrl</code>. Open that link, or paste it here.
      </p>
      <Form submitLabel="Open the console" onSubmit={submitToken}>
        <TextField label="Link or token" value={text} onInput={setText} isRequired />
      </Form>
    </main>
  );
}
