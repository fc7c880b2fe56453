// Jest cannot load Preact, which is an ES module. The signals themselves do not need it.
jest.mock('@preact/signals', () => jest.requireActual('@preact/signals-core'));

test('a token that replaces a rejected one is sent to the other tabs', () => {
  const postMessage = jest.fn();
  Object.defineProperties(globalThis, {
    sessionStorage: { value: { getItem: () => 'old', setItem: jest.fn() } },
    BroadcastChannel: { value: jest.fn(() => ({ postMessage })) },
  });
  // The module reads the storage while it loads.
  const { isTokenRejected, setToken, shareTokenWithOtherTabs } = require('../../web/lib/token');
  shareTokenWithOtherTabs();
  isTokenRejected.value = true;

  setToken('new');

  expect(postMessage.mock.calls).toEqual([['old'], ['new']]);
});
