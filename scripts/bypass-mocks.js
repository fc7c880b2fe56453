/** The build copies this function into the library, so it must not use anything outside itself. */

/**
 * Returns a `require` for the bundle at `filename` that a test's mocks do not affect.
 * `runnerRequire` is the one that the bundle got from Node.js or Jest.
 */
function bypassMocks(runnerRequire, filename) {
  // Jest's `Module` extends the real one, whose `require` knows nothing of `jest.mock()`.
  const Module = process.getBuiltinModule?.('node:module') ?? runnerRequire('node:module');
  const nodeRequire = Object.getPrototypeOf(Module).createRequire?.(filename) ?? runnerRequire;

  // A spy replaces a function of the real module, so we copy these modules before any test runs.
  const copies = new Map();
  for (const name of ['child_process', 'crypto', 'fs', 'os', 'worker_threads', 'zlib']) {
    const properties = Object.getOwnPropertyDescriptors(nodeRequire(`node:${name}`));
    // A copy of an existing spy would stop working when the test restores the original.
    if (Object.values(properties).some(({ value }) => value?.mock !== undefined)) continue;
    copies.set(`node:${name}`, Object.defineProperties({}, properties));
  }

  function load(name) {
    if (!name.startsWith('./')) return copies.get(name) ?? nodeRequire(name);
    // Our own files run in Jest's context, so that their arrays and errors have the test's classes.
    try {
      return runnerRequire(name);
    } catch (error) {
      // When one of several concurrent tests has ended, Jest refuses to load files for the others.
      if (!String(error).includes('outside of the scope of the test code')) throw error;
      return nodeRequire(name);
    }
  }

  // Node.js itself loads a module with these two functions, even if a test has replaced them.
  const fs = nodeRequire('node:fs');
  function loadWithRealFs(name) {
    const { readFileSync, realpathSync } = copies.get('node:fs') ?? fs;
    const current = { readFileSync: fs.readFileSync, realpathSync: fs.realpathSync };
    Object.assign(fs, { readFileSync, realpathSync });
    try {
      return load(name);
    } finally {
      Object.assign(fs, current);
    }
  }
  return Object.assign(loadWithRealFs, { resolve: nodeRequire.resolve });
}

module.exports = { bypassMocks };
