/** The build copies this function into the library, so it must not use anything outside itself. */

/**
 * Returns a `require` for the bundle at `filename` that a test's mocks do not affect.
 * `runnerRequire` is the one that the bundle got from Node.js or Jest.
 */
function bypassMocks(runnerRequire, filename) {
  // Jest 30 returns a subclass of the real `Module`, and Jest 29 the real one. Only the real
  // `createRequire` knows nothing of `jest.mock()`.
  const Module = process.getBuiltinModule?.('node:module') ?? runnerRequire('node:module');
  const createRequire = Object.getPrototypeOf(Module)?.createRequire ?? Module.createRequire;
  const nodeRequire = createRequire(filename);

  function load(name) {
    if (!name.startsWith('./')) return nodeRequire(name);
    // Our own files run in Jest's context, so that their arrays and errors have the test's classes.
    try {
      return runnerRequire(name);
    } catch (error) {
      // When one of several concurrent tests has ended, Jest refuses to load files for the others.
      if (!String(error).includes('outside of the scope of the test code')) throw error;
      return nodeRequire(name);
    }
  }
  return Object.assign(load, { resolve: nodeRequire.resolve });
}

module.exports = { bypassMocks };
