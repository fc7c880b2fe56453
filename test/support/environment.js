/**
 * Jest's environment for Node.js. It isolates each test file, and removes much of Jest's overhead.
 *
 * Each test file gets a new instance of every module, and Jest also compiles the module again for
 * that. A `Script` belongs to no context, so here a worker compiles each module only once.
 */
const { AsyncLocalStorage } = require('node:async_hooks');
const inspector = require('node:inspector');
const v8 = require('node:v8');
const vm = require('node:vm');
const { TestEnvironment } = require('jest-environment-node');
const { testTimeout } = require('../../jest.config');
const { isolate } = require('./isolation');
const { killWhenBlocked } = require('./watchdog');

// A breakpoint blocks the thread too.
if (inspector.url() === undefined) killWhenBlocked(testTimeout);

// Optimized code is lost at the end of each test file, so it pays only for very hot functions. This
// is about 20 times the default. Later versions of Node.js do not have the flag.
if (process.version.startsWith('v20.')) v8.setFlagsFromString('--interrupt-budget=1500000');

const { compileFunction, createContext } = vm;
const compiled = new Map();

vm.compileFunction = (code, parameters, options) => {
  const { filename, parsingContext } = options ?? {};
  if (parsingContext === undefined) return compileFunction(code, parameters, options);
  if (compiled.get(filename)?.code !== code) {
    const source = `(function (${parameters}) {\n${code.replace(/^#!/, '//')}\n})`;
    compiled.set(filename, { code, script: new vm.Script(source, { filename, lineOffset: -1 }) });
  }
  return compiled.get(filename).script.runInContext(parsingContext);
};

// Jest creates an AsyncLocalStorage for each test file, and never disables it. Before Node.js 24,
// each new promise is added to every enabled storage, so a worker would get slower with each file.
const usedStorages = new Set();
const { run } = AsyncLocalStorage.prototype;

AsyncLocalStorage.prototype.run = function (...args) {
  usedStorages.add(this);
  return run.apply(this, args);
};

module.exports = class IsolatedEnvironment extends TestEnvironment {
  #restore;

  constructor(config, context) {
    // The base class copies `process.env` for the test file, so this must come first.
    const restore = isolate();
    // In the context that Jest would create, each use of a global such as `Map` calls a proxy.
    vm.createContext = () => createContext(vm.constants.DONT_CONTEXTIFY);
    super(config, context);
    vm.createContext = createContext;
    this.#restore = restore;
  }

  async teardown() {
    await super.teardown();
    for (const storage of usedStorages) storage.disable();
    usedStorages.clear();
    this.#restore();
  }
};
