/**
 * What the broker objects and the control port need to know about each helper at run time.
 * Do not edit: `npm run docs` generates this file from the interfaces in `declarations.ts`.
 */

interface Method {
  /** The name of the interface that declares it. */
  readonly declaredIn: string;
  /** The names of its parameters, without the options. */
  readonly parameters: readonly string[];
  /** Whether an object with options follows those parameters. */
  readonly hasOptions: boolean;
  /** Whether `timeout` is one of the options. */
  readonly hasTimeout: boolean;
}

export const METHODS = {
  info: {
    declaredIn: 'JsonSignatures',
    parameters: [],
    hasOptions: false,
    hasTimeout: false,
  },
  produce: {
    declaredIn: 'TestHelpers',
    parameters: ['topic', 'messages'],
    hasOptions: true,
    hasTimeout: true,
  },
  registerSchema: {
    declaredIn: 'TestHelpers',
    parameters: ['subject', 'schema'],
    hasOptions: true,
    hasTimeout: false,
  },
  messages: {
    declaredIn: 'TestHelpers',
    parameters: ['topic'],
    hasOptions: true,
    hasTimeout: true,
  },
  waitForMessages: {
    declaredIn: 'TestHelpers',
    parameters: ['topic', 'count'],
    hasOptions: true,
    hasTimeout: true,
  },
  expectMessages: {
    declaredIn: 'TestHelpers',
    parameters: ['topic', 'count'],
    hasOptions: true,
    hasTimeout: true,
  },
  groups: {
    declaredIn: 'TestHelpers',
    parameters: [],
    hasOptions: true,
    hasTimeout: true,
  },
  waitForGroup: {
    declaredIn: 'TestHelpers',
    parameters: ['group'],
    hasOptions: true,
    hasTimeout: true,
  },
  waitForIdle: {
    declaredIn: 'TestHelpers',
    parameters: [],
    hasOptions: true,
    hasTimeout: true,
  },
  explain: {
    declaredIn: 'TestHelpers',
    parameters: ['group'],
    hasOptions: true,
    hasTimeout: true,
  },
  requests: {
    declaredIn: 'TestHelpers',
    parameters: [],
    hasOptions: true,
    hasTimeout: false,
  },
  inject: {
    declaredIn: 'TestHelpers',
    parameters: [],
    hasOptions: true,
    hasTimeout: false,
  },
  removeFaults: {
    declaredIn: 'TestHelpers',
    parameters: ['id'],
    hasOptions: false,
    hasTimeout: false,
  },
  faults: {
    declaredIn: 'TestHelpers',
    parameters: [],
    hasOptions: false,
    hasTimeout: false,
  },
  moveLeader: {
    declaredIn: 'TestHelpers',
    parameters: ['topic', 'partition'],
    hasOptions: true,
    hasTimeout: true,
  },
  moveCoordinator: {
    declaredIn: 'TestHelpers',
    parameters: [],
    hasOptions: true,
    hasTimeout: true,
  },
  faultHits: {
    declaredIn: 'HelperCalls',
    parameters: ['id'],
    hasOptions: false,
    hasTimeout: false,
  },
  checkFaults: {
    declaredIn: 'HelperCalls',
    parameters: ['id'],
    hasOptions: false,
    hasTimeout: false,
  },
  startTest: {
    declaredIn: 'HelperCalls',
    parameters: [],
    hasOptions: false,
    hasTimeout: false,
  },
  resetForReuse: {
    declaredIn: 'HelperCalls',
    parameters: [],
    hasOptions: false,
    hasTimeout: false,
  },
  startSetup: {
    declaredIn: 'HelperCalls',
    parameters: ['suite'],
    hasOptions: false,
    hasTimeout: false,
  },
  endSetup: {
    declaredIn: 'HelperCalls',
    parameters: [],
    hasOptions: false,
    hasTimeout: false,
  },
  checkSetup: {
    declaredIn: 'HelperCalls',
    parameters: ['suites', 'hook'],
    hasOptions: false,
    hasTimeout: false,
  },
  prepareAssertion: {
    declaredIn: 'HelperCalls',
    parameters: ['call'],
    hasOptions: true,
    hasTimeout: true,
  },
  diagnose: {
    declaredIn: 'HelperCalls',
    parameters: [],
    hasOptions: false,
    hasTimeout: false,
  },
  redeliver: {
    declaredIn: 'DeliveryHelpers',
    parameters: ['group'],
    hasOptions: true,
    hasTimeout: true,
  },
  hold: {
    declaredIn: 'DeliveryHelpers',
    parameters: [],
    hasOptions: true,
    hasTimeout: false,
  },
  rebalance: {
    declaredIn: 'DeliveryHelpers',
    parameters: ['group'],
    hasOptions: true,
    hasTimeout: true,
  },
  checkRedelivered: {
    declaredIn: 'DeliveryCalls',
    parameters: ['group'],
    hasOptions: false,
    hasTimeout: false,
  },
  startCheck: {
    declaredIn: 'DeliveryCalls',
    parameters: [],
    hasOptions: true,
    hasTimeout: true,
  },
  continueCheck: {
    declaredIn: 'DeliveryCalls',
    parameters: ['id'],
    hasOptions: true,
    hasTimeout: false,
  },
  waitForHeld: {
    declaredIn: 'DeliveryCalls',
    parameters: ['id', 'count'],
    hasOptions: true,
    hasTimeout: true,
  },
  release: {
    declaredIn: 'DeliveryCalls',
    parameters: ['id'],
    hasOptions: true,
    hasTimeout: false,
  },
  reset: {
    declaredIn: 'StateHelpers',
    parameters: [],
    hasOptions: true,
    hasTimeout: false,
  },
  snapshot: {
    declaredIn: 'StateHelpers',
    parameters: [],
    hasOptions: false,
    hasTimeout: false,
  },
  restore: {
    declaredIn: 'StateHelpers',
    parameters: ['snapshot'],
    hasOptions: false,
    hasTimeout: false,
  },
  advanceTime: {
    declaredIn: 'StateHelpers',
    parameters: ['duration'],
    hasOptions: true,
    hasTimeout: false,
  },
  createTopics: {
    declaredIn: 'BrokerControls',
    parameters: ['topics'],
    hasOptions: false,
    hasTimeout: false,
  },
  kill: {
    declaredIn: 'BrokerControls',
    parameters: ['node'],
    hasOptions: false,
    hasTimeout: false,
  },
  restart: {
    declaredIn: 'BrokerControls',
    parameters: ['node'],
    hasOptions: false,
    hasTimeout: false,
  },
  pause: {
    declaredIn: 'BrokerControls',
    parameters: ['node'],
    hasOptions: false,
    hasTimeout: false,
  },
  resume: {
    declaredIn: 'BrokerControls',
    parameters: ['node'],
    hasOptions: false,
    hasTimeout: false,
  },
} satisfies Record<string, Method>;
