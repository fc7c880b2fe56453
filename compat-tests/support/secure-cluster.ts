/** Three nodes with TLS, users and ACLs, with settings from a file. */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:net';
import { join } from 'node:path';
import { createCa, createCertificate } from './certificates';
import { delayRequests } from './delay-proxy';
import { freePort } from './free-port';
import { formatOttla, startOttlaNode } from './ottla';

export const NODE_IDS = [0, 1, 2] as const;

export interface SecureClusterOptions {
  /** Settings that all nodes have. The listeners BROKER and CONTROLLER are for the nodes. */
  readonly settingsFile: string;
  /** The listeners for clients and their ports on a node. */
  readonly ports: (nodeId: number) => Readonly<Record<string, number>>;
  /** Users for `ottla storage format --add-scram`. */
  readonly scramUsers: readonly string[];
  /** Further settings of all nodes, as `name=value`. */
  readonly moreSettings?: readonly string[];
  /** How much later the requests to a listener arrive, by its name. */
  readonly delaysMs?: Readonly<Record<string, number>>;
}

export interface SecureCluster {
  stop(): Promise<void>;
}

/** Starts a new cluster. `dir` keeps its data, and the logs after `stop`. */
export async function startSecureCluster(
  dir: string,
  { settingsFile, ports, scramUsers, moreSettings = [], delaysMs = {} }: SecureClusterOptions,
): Promise<SecureCluster> {
  const settings = readFileSync(settingsFile, 'utf8');
  const truststore = await createCa(dir);
  const { key, certificate } = await createCertificate(dir, 'broker');
  const keystore = join(dir, 'keystore.pem');
  writeFileSync(keystore, `${readFileSync(key, 'utf8')}${readFileSync(certificate, 'utf8')}`);
  const controllerPorts = [await freePort(), await freePort(), await freePort()];
  const voters = NODE_IDS.map((id) => `${id}@localhost:${controllerPorts[id]}`);
  const files: string[] = [];
  const proxies: Server[] = [];
  for (const id of NODE_IDS) {
    const ofNodes = { BROKER: await freePort(), CONTROLLER: controllerPorts[id] as number };
    const advertised: Record<string, number> = { ...ports(id), ...ofNodes };
    const bound = { ...advertised };
    for (const [name, port] of Object.entries(advertised)) {
      const delayMs = delaysMs[name];
      if (delayMs === undefined) continue;
      bound[name] = await freePort();
      proxies.push(await delayRequests(port, bound[name], delayMs));
    }
    const ofNode = [
      ...moreSettings,
      `node.id=${id}`,
      `listeners=${listenersAt(bound)}`,
      ...(proxies.length > 0 ? [`advertised.listeners=${listenersAt(advertised)}`] : []),
      `controller.quorum.voters=${voters}`,
      `log.dirs=${join(dir, `data-${id}`)}`,
      'ssl.keystore.type=PEM',
      `ssl.keystore.location=${keystore}`,
      'ssl.truststore.type=PEM',
      `ssl.truststore.location=${truststore}`,
    ];
    const file = join(dir, `${id}.properties`);
    writeFileSync(file, `${settings}\n${ofNode.join('\n')}\n`);
    const users = scramUsers.flatMap((user) => ['--add-scram', user]);
    await formatOttla(file, 'three-secure-nodes-000', ...users);
    files.push(file);
  }
  const nodes = await Promise.all(files.map((file) => startOttlaNode(file)));
  return {
    stop: async () => {
      await Promise.all(nodes.map((node) => node.stop()));
      for (const proxy of proxies) proxy.close();
      for (const id of NODE_IDS) writeFileSync(join(dir, `${id}.log`), nodes[id]?.output ?? '');
    },
  };
}

const listenersAt = (ports: Readonly<Record<string, number>>): string[] =>
  Object.entries(ports).map(([name, port]) => `${name}://localhost:${port}`);
