/** Which module may import which (ARCHITECTURE.md, "Modules"). Type-only imports count. */
const allowed = {
  base: [],
  settings: ['base'],
  platform: ['base'],
  protocol: ['base'],
  machine: ['base', 'protocol'],
  storage: ['base', 'settings', 'platform', 'protocol'],
  metadata: ['base', 'settings', 'protocol', 'machine'],
  security: ['base', 'settings', 'platform', 'protocol', 'machine', 'metadata'],
  controller: ['base', 'settings', 'protocol', 'machine', 'metadata', 'security'],
  group: ['base', 'settings', 'protocol', 'machine', 'metadata'],
  transaction: ['base', 'settings', 'protocol', 'machine', 'metadata'],
  share: ['base', 'settings', 'protocol', 'machine', 'metadata'],
  client: ['base', 'settings', 'platform', 'protocol', 'security'],
  raft: ['base', 'settings', 'platform', 'protocol', 'storage', 'client'],
  replication: ['base', 'settings', 'platform', 'protocol', 'storage', 'metadata', 'client'],
};
const lower = Object.keys(allowed);
allowed.server = lower;
allowed.plan = ['base', 'settings'];
allowed.broker = [...lower, 'server', 'admin', 'plan'];
allowed.admin = ['base', 'settings', 'platform', 'protocol', 'security', 'client'];
allowed.http = ['base', 'platform'];
allowed.registry = ['base', 'settings', 'platform', 'protocol', 'client', 'admin', 'http'];
allowed.testing = [...allowed.broker, 'broker', 'http'].filter(
  (module) => !['raft', 'security', 'plan'].includes(module),
);
allowed.console = [...allowed.admin, 'admin', 'http'];
allowed.metrics = [...allowed.broker, 'broker', 'admin', 'http'];
allowed['http-port'] = [...allowed.console, 'broker', 'console', 'metrics'];
allowed.embed = ['base', 'settings', 'platform', 'plan', 'admin', 'broker', 'testing', 'http-port'];
allowed.runners = [];
allowed.command = ['base', 'settings', 'platform', 'protocol', 'client', 'admin'];
const ofCommands = ['base', 'settings', 'platform', 'plan', 'command'];
allowed.image = [...ofCommands, 'protocol', 'admin', 'broker', 'http', 'http-port'];
allowed.compose = [...ofCommands, 'image'];
allowed['kafka-tools'] = [...ofCommands, 'protocol', 'client', 'admin', 'image'];
allowed.cli = [
  ...[...allowed.image, 'image', 'compose', 'kafka-tools'].filter((module) => module !== 'http'),
  ...['embed', 'testing', 'storage', 'metadata', 'machine'],
];

/** What a module may import of other modules, as patterns for paths below src/. */
const alsoAllowed = {
  plan: ['security/sasl/jaas', 'platform/(platform|generate-certificate)'],
  admin: ['machine/record-codec', '(group|transaction|share/coordinator)/records'],
  runners: ['index', 'embed/child-messages', 'testing/delivery/(summary|types)'],
  command: ['broker/node', 'http-port/(port|registry)'],
  image: [
    'storage/folder/meta-properties',
    'registry/server/port',
    'embed/(client-security|embedded-cluster|start-broker)',
    'testing/with-helpers',
  ],
  compose: ['broker/settings-check'],
  'kafka-tools': ['broker/format/[a-z-]+', 'metadata/(features|image/access)'],
  cli: ['[a-z-]+/(coordinator/)?records', 'runners/redelivery-run'],
};

/** The registry's server uses `admin`, and `admin` decodes records. So the two are kept apart. */
const hostsOfRegistry = ['http-port', 'embed', 'command', 'image', 'cli'];
const usersOfSchemas = [...hostsOfRegistry, 'admin', 'broker', 'console', 'testing'];

const rules = Object.entries(allowed).map(([module, others]) => ({
  name: `${module}-imports-only-what-it-may`,
  severity: 'error',
  from: { path: `^src/${module}/` },
  to: {
    path: '^src/',
    pathNot: [
      `^src/(${[module, ...others].join('|')})/`,
      ...(usersOfSchemas.includes(module) ? ['^src/registry/(?!server/)'] : []),
      ...(hostsOfRegistry.includes(module) ? ['^src/registry/server/port\\.ts$'] : []),
      ...(alsoAllowed[module] ?? []).map((file) => `^src/${file}\\.ts$`),
    ],
  },
}));

/** The files that `handlers/index.ts` imports. Other files there hold code that handlers share. */
const handlerFiles = [
  ...require('node:fs')
    .readFileSync(`${__dirname}/src/server/handlers/index.ts`, 'utf8')
    .matchAll(/from '\.\/(.+)'/g),
].map(([, name]) => `^src/server/handlers/${name}\\.ts$`);

module.exports = {
  forbidden: [
    { name: 'no-cycles', severity: 'error', from: {}, to: { circular: true } },
    ...rules,
    {
      name: 'testing-sees-a-node-through-one-interface',
      severity: 'error',
      from: { path: '^src/testing/' },
      to: { path: '^src/broker/', pathNot: '^src/broker/testable-node\\.ts$' },
    },
    {
      name: 'only-the-state-helpers-know-the-state-machines',
      severity: 'error',
      from: { path: '^src/testing/', pathNot: '^src/testing/state/' },
      to: { path: '^src/(controller|group|transaction|machine)/' },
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
    {
      name: 'handlers-never-import-each-other',
      severity: 'error',
      from: { path: '^src/server/handlers/(?!index\\.ts$)' },
      to: { path: handlerFiles },
    },
    {
      name: 'the-package-exports-only-embed-and-testing',
      severity: 'error',
      from: { path: '^src/index\\.ts$' },
      to: { path: '^src/', pathNot: '^src/(embed|testing)/' },
    },
    {
      name: 'only-the-platform-touches-the-system',
      severity: 'error',
      from: {
        path: '^src/',
        pathNot: [
          '^src/(platform|http|command|image|compose|kafka-tools|cli)/',
          // The processes of a test run share a folder.
          '^src/runners/redelivery-run\\.ts$',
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
      from: { path: '^src/', pathNot: '^src/runners/vitest/' },
      // The build puts jose into the bundle, so users need not install it.
      to: { dependencyTypes: ['npm-dev'], pathNot: 'node_modules/jose/' },
    },
  ],
  options: {
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    doNotFollow: { path: 'node_modules' },
    enhancedResolveOptions: { extensions: ['.ts', '.js', '.json'] },
  },
};
