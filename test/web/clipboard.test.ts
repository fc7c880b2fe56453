import { getEventListeners } from 'node:events';

// An import would need the types of the DOM.
const { writeToClipboard } = require('../../web/lib/clipboard');

test('a refused copy leaves no listener that would replace what the user copies next', async () => {
  const document = Object.assign(new EventTarget(), { execCommand: () => false });
  Object.assign(globalThis, { document, isSecureContext: false });

  await expect(writeToClipboard('text')).rejects.toThrow('did not allow copying');

  expect(getEventListeners(document, 'copy')).toEqual([]);
});
