/** The brokers that the probes run against. Each starts when the first probe needs it. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type * as Ottla from '../../../src';
import { InitProducerId } from '../../../src/protocol/apis';
import { BROKER_JVM, formatKafka, startKafka, waitForPort } from '../../support/apache-kafka';
import { freePort, freePorts } from '../../support/free-port';
import { COMMAND, temporaryDir } from '../../support/ottla';
import { Server } from '../../support/process';
import { errorNameOf, Node, type Properties, stopwatch } from './client';
import { KeyServer } from './key-server';

export interface ClusterNode extends Node {
  signal(what: 'kill' | 'pause' | 'resume'): void;
}

/** Kafka needs these on one node. ottla's brokers for tests choose them themselves. */
const ONE_REPLICA = {
  'offsets.topic.replication.factor': '1',
  'share.coordinator.state.topic.replication.factor': '1',
  'share.coordinator.state.topic.min.isr': '1',
};
const ONE_TRANSACTION_REPLICA = {
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
};
const ACLS = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
};
/** Small topics let Kafka start sooner. */
const SMALL_TOPICS = {
  'offsets.topic.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
};
export const MAX_SHARE_SESSIONS = 4;
/** Longer than the defaults, so that a busy machine does not look like a wait. */
export const FOLLOWER_WAIT_MS = 6000;
export const QUORUM_TIMEOUT_MS = 5000;
export const VISIBLE_TIMEOUT_MS = 3000;
const SECURITY = 'org.apache.kafka.common.security';
const OAUTH = `${SECURITY}.oauthbearer.OAuthBearer`;
const OAUTH_LOGIN = `${OAUTH}LoginModule required unsecuredLoginStringClaim_sub="broker";`;
const OAUTH_VALIDATOR = `${OAUTH}ValidatorCallbackHandler`;

/** The package that users get. The runner builds it before a suite starts. */
const ottla = (): typeof Ottla => require(join(COMMAND, '../..'));

/** Runs `make` for the first caller. All callers share its result. */
function once<T>(make: () => Promise<T>): () => Promise<T> {
  let made: Promise<T> | undefined;
  return () => {
    made ??= make();
    return made;
  };
}

export class Target {
  readonly #dir = temporaryDir();
  readonly #stops: (() => unknown)[] = [];
  readonly #turns = new Map<string, Promise<unknown>>();
  #files = 0;

  constructor(readonly kind: 'kafka' | 'ottla' | 'strict') {}

  /** A node with default settings, and its responses before it had internal topics. */
  readonly newNode = once(async () => {
    const node = await this.#startNode(ACLS, { ...ONE_REPLICA, ...ONE_TRANSACTION_REPLICA });
    const coordinators = [await node.coordinator(0, 'a'), await node.coordinator(1, 'a')];
    const producerId = await node.ask(InitProducerId, { transactionalId: null });
    await node.groupsLoaded();
    return {
      node,
      coordinators: coordinators.map(errorNameOf),
      producerId: errorNameOf(producerId),
    };
  });

  readonly node = async (): Promise<Node> => (await this.newNode()).node;

  /** A node for the probes that need special settings. `sasl` is its second listener. */
  readonly specialNode = once(async () => {
    const [saslPort, keys] = [await freePort(), await KeyServer.start()];
    this.#stops.push(() => keys.stop());
    const sasl = 'listener.name.sasl';
    const settings = {
      ...SMALL_TOPICS,
      'group.streams.heartbeat.interval.ms': '100',
      'group.streams.min.heartbeat.interval.ms': '100',
      'group.consumer.heartbeat.interval.ms': '100',
      'group.consumer.min.heartbeat.interval.ms': '100',
      'group.consumer.session.timeout.ms': '1000',
      'group.consumer.min.session.timeout.ms': '1000',
      'group.share.max.share.sessions': `${MAX_SHARE_SESSIONS}`,
      'group.share.max.size': `${MAX_SHARE_SESSIONS}`,
      'message.max.bytes': '2000',
      'share.coordinator.snapshot.update.records.per.snapshot': '10',
      'log.retention.check.interval.ms': '500',
      [`${sasl}.sasl.enabled.mechanisms`]: 'SCRAM-SHA-256,OAUTHBEARER',
      [`${sasl}.scram-sha-256.sasl.jaas.config`]: `${SECURITY}.scram.ScramLoginModule required;`,
      [`${sasl}.oauthbearer.sasl.jaas.config`]: OAUTH_LOGIN,
      [`${sasl}.oauthbearer.sasl.server.callback.handler.class`]: OAUTH_VALIDATOR,
      ...keys.settings,
    };
    const allowsKeys = `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${keys.url}`;
    const ageMs = stopwatch();
    const node = await this.#startNode(settings, ONE_REPLICA, { saslPort, java: [allowsKeys] });
    await node.groupsLoaded();
    return { node, sasl: new Node(saslPort), keys, ageMs };
  });

  /** Three nodes that are brokers and controllers. */
  readonly cluster = once(async (): Promise<readonly ClusterNode[]> => {
    const settings = {
      ...SMALL_TOPICS,
      'replica.fetch.wait.max.ms': `${FOLLOWER_WAIT_MS}`,
      'controller.quorum.fetch.timeout.ms': `${QUORUM_TIMEOUT_MS}`,
    };
    const nodes =
      this.kind === 'kafka'
        ? await this.#startKafkaCluster(settings)
        : await this.#startOttlaCluster(settings);
    for (const node of nodes) await node.caughtUp();
    return nodes;
  });

  /** Runs `use` after the earlier uses of the same thing, even if they have failed. */
  inTurn<T>(thing: 'cluster' | 'share sessions', use: () => Promise<T>): Promise<T> {
    const result = Promise.allSettled([this.#turns.get(thing)]).then(use);
    this.#turns.set(thing, result);
    return result;
  }

  /** An ottla with one broker, for the helpers that Kafka does not have. */
  async startBroker(settings: Properties = {}, port = 0): Promise<Ottla.RunningBroker> {
    const strict = this.kind === 'strict';
    const broker = await ottla().startBroker({
      settings,
      // ottla refuses a port next to `listeners`, which names the ports itself.
      ...(settings.listeners === undefined && { port }),
      strict,
      process: true,
      logLevel: 'silent',
    });
    this.#stops.push(() => broker.stop());
    return broker;
  }

  /** Starts a process with a properties file of Kafka. Its directory is not formatted. */
  async launch(settings: Properties): Promise<{ readonly server: Server; readonly port: number }> {
    const [port = 0, controllerPort = 0] = await freePorts(2);
    const file = this.#properties(1, port, [controllerPort], settings);
    const strict = this.kind === 'strict' ? ['--strict'] : [];
    const server =
      this.kind === 'kafka'
        ? startKafka(file)
        : new Server(process.execPath, [COMMAND, 'start', file, ...strict]);
    this.#stops.push(() => server.stop('SIGKILL'));
    return { server, port };
  }

  async stop(): Promise<void> {
    await Promise.all(this.#stops.map((stop) => stop()));
    this.#dir.end();
  }

  async #startNode(
    settings: Properties,
    onlyForKafka: Properties,
    { saslPort = 0, java = [] as string[] } = {},
  ): Promise<Node> {
    const [port = 0, controllerPort = 0] = await freePorts(2);
    const all = { ...settings, ...(saslPort && listeners(port, controllerPort, saslPort)) };
    if (this.kind === 'kafka') {
      const file = this.#properties(1, port, [controllerPort], { ...all, ...onlyForKafka });
      await this.#startKafka(file, port, undefined, java);
    } else {
      await this.startBroker(all, port);
    }
    return new Node(port);
  }

  async #startKafkaCluster(settings: Properties): Promise<ClusterNode[]> {
    const [ports, controllerPorts] = [await freePorts(3), await freePorts(3)];
    const clusterId = `A${randomBytes(16).toString('base64url').slice(1)}`;
    const signals = { kill: 'SIGKILL', pause: 'SIGSTOP', resume: 'SIGCONT' };
    const start = async (port: number, index: number): Promise<ClusterNode> => {
      const file = this.#properties(index + 1, port, controllerPorts, settings);
      const { pid } = await this.#startKafka(file, port, clusterId);
      const signal: ClusterNode['signal'] = (what) => process.kill(pid, signals[what]);
      return Object.assign(new Node(port, index + 1), { signal });
    };
    return Promise.all(ports.map(start));
  }

  async #startOttlaCluster(shared: Properties): Promise<ClusterNode[]> {
    const settings = { ...shared, 'ottla.metadata.visible.timeout.ms': VISIBLE_TIMEOUT_MS };
    const strict = this.kind === 'strict';
    const cluster = await ottla().startCluster({
      nodes: 3,
      settings,
      strict,
      logLevel: 'silent',
    });
    this.#stops.push(() => cluster.stop());
    return cluster.nodes.map((node) => {
      const signal: ClusterNode['signal'] = (what) => node[what]();
      return Object.assign(new Node(node.port, node.nodeId), { signal });
    });
  }

  async #startKafka(file: string, port: number, clusterId?: string, java: string[] = []) {
    await formatKafka(file, clusterId);
    const server = startKafka(file, [...BROKER_JVM, ...java]);
    this.#stops.push(() => server.stop('SIGKILL'));
    await waitForPort(port, server);
    return server;
  }

  #properties(id: number, port: number, controllerPorts: number[], settings: Properties): string {
    const dir = join(this.#dir.path, `node-${++this.#files}`);
    const voters = controllerPorts.map((each, index) => `${index + 1}@localhost:${each}`);
    const all = {
      'process.roles': 'broker,controller',
      'node.id': id,
      'controller.quorum.voters': voters.join(','),
      'controller.listener.names': 'CONTROLLER',
      'log.dirs': dir,
      ...listeners(port, controllerPorts[id - 1] ?? 0),
      ...settings,
    };
    const lines = Object.entries(all).map(([name, value]) => `${name}=${value}\n`);
    writeFileSync(`${dir}.properties`, lines.join(''));
    return `${dir}.properties`;
  }
}

function listeners(port: number, controllerPort: number, saslPort?: number): Properties {
  const sasl = saslPort === undefined ? '' : `,SASL://localhost:${saslPort}`;
  return {
    listeners: `PLAINTEXT://localhost:${port},CONTROLLER://localhost:${controllerPort}${sasl}`,
    'listener.security.protocol.map':
      'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT',
  };
}
