/** Which module may import which (ARCHITECTURE.md, "The tree"). Type-only imports count. */
const { readFileSync } = require('node:fs');
const { posix } = require('node:path');

const allowed = {
  base: [],
  settings: ['base'],
  platform: ['base'],
  protocol: ['base'],
  'state-machine': ['base', 'protocol'],
  storage: ['base', 'settings', 'platform', 'protocol'],
  metadata: ['base', 'settings', 'protocol', 'state-machine'],
  security: ['base', 'settings', 'platform', 'protocol', 'state-machine', 'metadata'],
  controller: ['base', 'settings', 'protocol', 'state-machine', 'metadata', 'security'],
  group: ['base', 'settings', 'protocol', 'state-machine', 'metadata'],
  transaction: ['base', 'settings', 'protocol', 'state-machine', 'metadata'],
  share: ['base', 'settings', 'protocol', 'state-machine', 'metadata'],
  client: ['base', 'settings', 'platform', 'protocol', 'security'],
  raft: ['base', 'settings', 'platform', 'protocol', 'storage', 'client'],
  replication: ['base', 'settings', 'platform', 'protocol', 'storage', 'metadata', 'client'],
};
const core = Object.keys(allowed);
allowed.server = core;
allowed['broker/plan'] = ['base', 'settings'];
allowed.broker = [...core, 'server', 'broker/plan'];
const broker = [...allowed.broker, 'broker'];

const kafkaClient = ['base', 'settings', 'platform', 'protocol', 'security', 'client'];
allowed['tools/http'] = ['base', 'platform'];
allowed['tools/schemas'] = ['base', 'settings', 'platform', 'protocol', 'client'];
allowed['tools/observer/reports'] = ['base', 'protocol'];
allowed['tools/observer'] = [...broker, 'tools/observer/reports'];
allowed['tools/admin'] = [...kafkaClient, 'tools/schemas', 'tools/observer/reports'];
const admin = [...allowed['tools/admin'], 'tools/admin'];
allowed['tools/explain'] = admin;
allowed['tools/registry'] = [...admin, 'tools/http'];
allowed['tools/console'] = [...admin, 'tools/http', 'tools/explain'];
allowed['tools/metrics'] = [...broker, ...admin, 'tools', 'tools/http'];
allowed['tools/endpoints'] = [
  ...[...admin, 'broker', 'tools'],
  ...['tools/http', 'tools/console', 'tools/metrics', 'tools/observer', 'tools/registry'],
];
// The two files directly in tools/ connect the tools to a node.
allowed.tools = [...broker, 'tools/admin', 'tools/schemas'];

allowed.testing = [
  ...broker.filter((module) => !['raft', 'security', 'broker/plan'].includes(module)),
  ...['tools/admin', 'tools/explain', 'tools/http', 'tools/observer', 'tools/schemas'],
];
allowed['testing/embed'] = [
  ...['base', 'settings', 'platform', 'broker', 'broker/plan', 'testing'],
  ...['tools/admin', 'tools/endpoints', 'tools/observer', 'tools/schemas'],
];
allowed['testing/runners'] = [];

allowed['cli/shared'] = admin.filter((module) => module !== 'security');
const command = ['base', 'settings', 'platform', 'broker/plan', 'cli/shared'];
allowed['cli/container'] = [
  ...[...command, 'protocol', 'broker'],
  ...['tools/admin', 'tools/http', 'tools/endpoints', 'tools/observer', 'tools/schemas'],
];
allowed['cli/compose'] = [...command, 'cli/container'];
allowed['cli/kafka-scripts'] = [...command, 'protocol', 'client', 'tools/admin', 'cli/container'];
allowed.cli = [
  ...[...command, 'protocol', 'storage', 'metadata', 'state-machine', 'broker'],
  ...['tools/admin', 'tools/explain', 'tools/endpoints', 'tools/observer', 'tools/schemas'],
  ...['testing', 'testing/embed', 'cli/container', 'cli/compose', 'cli/kafka-scripts'],
];

/** Single files that a module may import from other modules, as patterns for paths below src/. */
const alsoAllowed = {
  'broker/plan': [
    'security/(sasl/jaas|authorizer/(operations|create-authorizer))',
    'platform/(platform|crypto/generate-certificate)',
    'protocol/acl-codes',
    'controller/topic-names',
  ],
  'tools/schemas': ['tools/admin/messages'],
  'tools/admin': ['state-machine/record-codec', '(group|transaction|share/coordinator)/records'],
  'testing/runners': [
    'index',
    'base/language',
    'platform/(network/read-line|process/(child-isolation|node-version))',
    'testing/(plumbing|wait-timeout|control/(api|client)|helpers/wait|options/(exec-context|types))',
  ],
  'cli/shared': ['broker/node'],
  'testing/embed': ['tools/registry/port', 'testing/runners/broker-command'],
  'cli/container': [
    'security/(sasl/scram-credentials|authorizer/create-authorizer)',
    'storage/log-dir/meta-properties',
    'tools/registry/port',
    'testing/embed/(embedded-cluster|start-broker|start-nodes)',
    'testing/with-helpers',
  ],
  'cli/compose': ['broker/settings-check'],
  'cli/kafka-scripts': ['broker/format/[a-z-]+', 'metadata/(features|image/access)'],
  cli: ['[a-z-]+/(coordinator/)?records'],
};

/** A pattern for the files of a module, without those of the modules in its subdirectories. */
function filesOf(module) {
  const inner = Object.keys(allowed).filter((other) => other.startsWith(`${module}/`));
  return `^${inner.map((other) => `(?!src/${other}/)`).join('')}src/${module}/`;
}

const rules = Object.entries(allowed).map(([module, others]) => ({
  name: `${module}-imports-only-what-it-may`,
  severity: 'error',
  from: { path: filesOf(module) },
  to: {
    path: '^src/',
    pathNot: [
      ...[module, ...others].map(filesOf),
      ...(alsoAllowed[module] ?? []).map((file) => `^src/${file}\\.[jt]s$`),
    ],
  },
}));

/** No exception above may turn an import around: cli → testing → tools → broker. */
const oneWay = [
  ['^src/(?!tools/|testing/|cli/|index|library-launcher)', '^src/(tools|testing|cli)/'],
  ['^src/tools/', '^src/(testing|cli)/'],
  ['^src/testing/', '^src/cli/'],
].map(([from, to]) => ({
  name: 'imports-go-one-way',
  severity: 'error',
  from: { path: from },
  to: { path: to },
}));

/** The files in `server/handlers/` that one of them names. Throws if the pattern finds none. */
function handlersIn(file, pattern) {
  const source = readFileSync(`${__dirname}/src/server/handlers/${file}.ts`, 'utf8');
  const names = [...source.matchAll(pattern)].map(([, name]) => posix.join(file, '..', name));
  if (names.length === 0) throw new Error(`${pattern} matches nothing in handlers/${file}.ts.`);
  return names;
}

/** The files that `index.ts` does not lead to hold code that handlers share. */
const handlers = handlersIn('index', /from '\.\/(.+)'/g);
/** These only declare APIs, and load their handlers on the first request. */
const declarations = handlers.filter((name) => name.endsWith('apis'));
const lazyHandlers = declarations.flatMap((name) => handlersIn(name, /require\('\.\/(.+)'\)/g));
const handlerPath = (name) => `^src/server/handlers/${name}\\.ts$`;

module.exports = {
  forbidden: [
    { name: 'no-cycles', severity: 'error', from: {}, to: { circular: true } },
    ...oneWay,
    ...rules,
    {
      name: 'testing-sees-a-node-through-one-interface',
      severity: 'error',
      from: { path: filesOf('testing') },
      to: { path: '^src/broker/', pathNot: '^src/broker/testable-node\\.ts$' },
    },
    {
      name: 'only-the-state-helpers-know-the-state-machines',
      severity: 'error',
      from: { path: '^src/testing/', pathNot: '^src/testing/state/' },
      to: { path: '^src/(controller|group|transaction|state-machine)/' },
    },
    {
      name: 'only-migration-knows-both-group-protocols',
      severity: 'error',
      from: {
        path: '^src/group/(classic|consumer|share|streams|epochs)/',
        pathNot: '^src/group/consumer/groups\\.ts$',
      },
      to: {
        path: '^src/group/(classic|consumer|share|streams|migration)/',
        pathNot: '^src/group/$1/',
      },
    },
    ...[
      [['index'], handlers],
      [declarations, lazyHandlers],
    ].map(([importers, imported]) => ({
      name: 'handlers-never-import-each-other',
      severity: 'error',
      from: { path: '^src/server/handlers/', pathNot: importers.map(handlerPath) },
      to: { path: imported.map(handlerPath) },
    })),
    {
      name: 'the-package-exports-only-testing',
      severity: 'error',
      from: { path: '^src/index\\.ts$' },
      to: { path: '^src/', pathNot: '^src/testing/' },
    },
    {
      name: 'only-the-platform-touches-the-system',
      severity: 'error',
      from: {
        path: '^src/',
        pathNot: [
          '^src/(platform|tools/http|testing/runners|cli)/',
          // This file reads only its own code, which `require` cannot load, and a limit for it.
          '^src/protocol/records/compression/wasm-codecs\\.ts$',
        ],
      },
      to: {
        dependencyTypes: ['core'],
        path: '^(node:)?(fs|net|tls|dns|worker_threads|timers|perf_hooks|child_process|http|https|os)(/|$)',
      },
    },
    {
      name: 'no-test-in-the-product',
      severity: 'error',
      from: { path: '^src/' },
      to: { path: '^(test|compat-tests|bench|scripts)/' },
    },
    {
      name: 'no-development-package-in-the-product',
      severity: 'error',
      from: { path: '^src/', pathNot: '^src/testing/runners/vitest/' },
      // The build bundles these, so users need not install them.
      to: { dependencyTypes: ['npm-dev'], pathNot: 'node_modules/(jose|unbash)/' },
    },
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    doNotFollow: { path: 'node_modules' },
    enhancedResolveOptions: { extensions: ['.ts', '.tsx', '.js', '.json'] },
  },
};
