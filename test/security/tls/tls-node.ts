/** A node with a TLS listener on a real port, whose certificates are in files of the test. */
import { resolve } from 'node:path';
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from 'node:tls';
import type { KafkaNode } from '../../../src/broker/node';
import { startNode } from '../../../src/broker/start-node';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { createLogger } from '../../../src/platform/logging/logger';
import { nodePlatform } from '../../../src/platform/node';
import type { LogFields } from '../../../src/platform/platform';
import { createObserver } from '../../../src/tools/observer/observer';
import { AUTHORITY, SERVER } from '../../support/certificates';
import { singleNodeProperties } from '../../support/single-node-properties';

export class TlsNode {
  readonly files = new Map<string, string>([
    ['/server.pem', `${SERVER.key}\n${SERVER.cert}\n`],
    ['/ca.pem', `${AUTHORITY}\n`],
  ]);
  readonly lines: ({ readonly event: string } & LogFields)[] = [];
  #node: KafkaNode | undefined;

  async start(settings: Readonly<Record<string, string>> = {}): Promise<void> {
    const real = nodePlatform({ keepsProcessAlive: false });
    const log = createLogger((_level, event, fields) => {
      this.lines.push({ ...fields, event });
    }, real.clock);
    const readFile = (path: string): Buffer => Buffer.from(this.files.get(path) ?? '');
    const properties = singleNodeProperties('localhost', {
      listeners: 'SSL://localhost:0,PLAINTEXT://localhost:0,CONTROLLER://localhost:0',
      'listener.name.ssl.ssl.keystore.type': 'PEM',
      'listener.name.ssl.ssl.keystore.location': '/server.pem',
      'listener.name.ssl.ssl.truststore.type': 'PEM',
      'listener.name.ssl.ssl.truststore.location': '/ca.pem',
      ...settings,
    });
    const platform = { ...real, disk: memoryDisk(), files: { readFile, realPath: resolve }, log };
    this.#node = await startNode({
      createObserver,
      platform,
      properties,
      localHost: () => 'localhost',
    });
  }

  async stop(): Promise<void> {
    await this.#node?.stop();
  }

  port(listener = 'SSL'): number {
    return this.#node?.listeners.find(({ name }) => name === listener)?.port ?? 0;
  }

  /** Rejects if the handshake fails. */
  connect(options: ConnectionOptions = {}): Promise<TLSSocket> {
    const port = this.port();
    return new Promise((resolve, reject) => {
      const socket = connectTls({ host: 'localhost', port, ca: AUTHORITY, ...options }, () =>
        resolve(socket),
      );
      socket.on('error', reject);
    });
  }

  /** The log lines about connections that the node has closed. */
  get closedConnections(): readonly LogFields[] {
    return this.lines.filter(({ event }) => event === 'connection closed');
  }
}
