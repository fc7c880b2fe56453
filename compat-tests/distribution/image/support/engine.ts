/** Finds a Docker engine, or starts a private one. */
import { existsSync, mkdirSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDir } from '../../../support/ottla';
import { isInstalled, run, Server } from '../../../support/process';
import { debianPrograms } from './debian';

export interface Engine {
  /** The variables with which `docker` and other clients find the engine. */
  readonly env: Readonly<Record<string, string>>;
  /** The file of the network namespace in which ports are published. Undefined if it is ours. */
  readonly network: string | undefined;
  /** Call this when the image is built. Until then, a private engine can run only builds. */
  endOfBuilds(): Promise<void>;
  stop(): Promise<void>;
}

/** Throws if there is no engine and this machine cannot start one. */
export async function findEngine(): Promise<Engine> {
  if ((await isInstalled('docker')) && (await run('docker', ['info'])).exitCode === 0) {
    const nothing = async (): Promise<void> => undefined;
    const network = process.env.OTTLA_DOCKER_NETWORK;
    return { env: {}, network, endOfBuilds: nothing, stop: nothing };
  }
  const engine = new PrivateEngine(await debianPrograms());
  try {
    await engine.startForBuilds();
  } catch (error) {
    await engine.stop();
    throw error;
  }
  return engine;
}

/**
 * Runs in namespaces of its own, so it changes neither the firewall nor the mounts of the machine.
 * When it is killed, the kernel ends its containers and removes their mounts and networks.
 */
class PrivateEngine implements Engine {
  readonly #dir = temporaryDir();
  readonly #cgroup = `ottla-engine-${process.pid}`;
  #daemon: Server | undefined;
  readonly env: Engine['env'];
  network: string | undefined;

  constructor(programs: Engine['env']) {
    this.env = { ...programs, DOCKER_HOST: `unix://${this.#dir.path}/docker.sock` };
  }

  /** A build needs the registries, so it gets the network of the machine and leaves it alone. */
  async startForBuilds(): Promise<void> {
    await this.#start([], ':', { bridge: 'none', iptables: false, 'ip-forward': false });
  }

  async endOfBuilds(): Promise<void> {
    await this.#daemon?.stop('SIGKILL');
    const { pid } = await this.#start(['--net'], 'busybox ip link set lo up', {});
    this.network = `/proc/${pid}/ns/net`;
  }

  async stop(): Promise<void> {
    await this.#daemon?.stop('SIGKILL');
    this.#dir.end();
    // Version 1 of cgroups has a directory for each controller.
    const root = '/sys/fs/cgroup';
    for (const controller of ['', ...readdirSync(root)]) {
      removeCgroup(join(root, controller, this.#cgroup));
    }
  }

  async #start(namespaces: readonly string[], prepare: string, options: object): Promise<Server> {
    const dataRoot = join(this.#dir.path, 'data');
    const config = join(this.#dir.path, 'daemon.json');
    const paths = { 'data-root': dataRoot, 'cgroup-parent': `/${this.#cgroup}` };
    mkdirSync(dataRoot, { recursive: true });
    writeFileSync(config, JSON.stringify({ ...paths, ...options, hosts: [this.env.DOCKER_HOST] }));
    // With an empty /run, it cannot meet the sockets of another engine.
    const script = `mount -t tmpfs tmpfs /run && ${prepare} && exec dockerd --config-file "$0"`;
    const unshare = [...namespaces, '--pid', '--kill-child', '--mount-proc'];
    this.#daemon = new Server('unshare', [...unshare, 'sh', '-c', script, config], this.env);
    await this.#daemon.until(/API listen on/);
    return this.#daemon;
  }
}

function removeCgroup(path: string): void {
  if (!existsSync(path)) return;
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (entry.isDirectory()) removeCgroup(join(path, entry.name));
  }
  rmdirSync(path);
}
