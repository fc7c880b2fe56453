import { childEnvironment } from '../../../src/platform/process/child-isolation';

afterEach(() => jest.restoreAllMocks());

test("a child inherits no variable of Node's debugger, watch mode or test runner", () => {
  jest.replaceProperty(process, 'env', {
    NODE_OPTIONS: '--inspect-brk --import ./mocks.mjs',
    NODE_TEST_CONTEXT: 'child-v8',
    WATCH_REPORT_DEPENDENCIES: '1',
    TZ: 'UTC',
  });
  expect(childEnvironment()).toEqual({ TZ: 'UTC' });
});

test.each([
  '--require /app/.pnp.cjs --experimental-loader file:///app/.pnp.loader.mjs',
  '--require "/my app/.pnp.cjs"',
])("a child keeps Yarn's %s, and no other option", (options) => {
  const NODE_OPTIONS = `--require "my mocks.js" ${options} --inspect-brk`;
  jest.replaceProperty(process, 'env', { NODE_OPTIONS });
  expect(childEnvironment()).toEqual({ NODE_OPTIONS: options });
});
