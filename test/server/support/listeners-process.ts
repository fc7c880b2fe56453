/** A real process with a TLS listener of each kind, and a small client for it. */
import { connect as connectPlain, type Socket } from 'node:net';
import { type ConnectionOptions, connect as connectTls, type TLSSocket } from 'node:tls';
import type { Server } from '../../../compat-tests/support/process';
import { ApiVersions } from '../../../src/protocol/apis/api-versions';
import { readyOf, type Sandbox } from '../../cli/command';
import { AUTHORITY, SERVER } from '../../support/certificates';
import { requestBytes } from './raw-client';

/** REQUESTED and REQUIRED are named after `ssl.client.auth`. No rule of UNMAPPED matches a name. */
const LISTENERS = ['REQUESTED', 'REQUIRED', 'UNMAPPED'] as const;
export type ListenerName = (typeof LISTENERS)[number];

const HOST = '127.0.0.1';
export const API_VERSIONS = requestBytes(ApiVersions, 0, {});

export class ListenersProcess {
  private constructor(readonly server: Server) {}

  static async start(place: Sandbox): Promise<ListenersProcess> {
    place.write('server.pem', `${SERVER.key}\n${SERVER.cert}\n`);
    place.write('ca.pem', `${AUTHORITY}\n`);
    const settings = Object.entries({
      listeners: LISTENERS.map((name) => `${name}://${HOST}:0`).join(),
      'listener.security.protocol.map': LISTENERS.map((name) => `${name}:SSL`).join(),
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': place.path('server.pem'),
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': place.path('ca.pem'),
      'ssl.client.auth': 'requested',
      'listener.name.required.ssl.client.auth': 'required',
      'listener.name.unmapped.ssl.principal.mapping.rules': 'RULE:^CN=nobody$/nobody/',
    }).flatMap(([key, value]) => ['--set', `${key}=${value}`]);
    return new ListenersProcess(await place.start('--memory', '--json', ...settings));
  }

  port(listener: ListenerName): number {
    return readyOf(this.server).listeners.find(({ name }) => name === listener)?.port ?? 0;
  }

  connectPlain(listener: ListenerName): Socket {
    return prepared(connectPlain(this.port(listener), HOST));
  }

  connectTls(listener: ListenerName, options: ConnectionOptions = {}): TLSSocket {
    const port = this.port(listener);
    return prepared(connectTls({ host: HOST, port, ca: AUTHORITY, ...options }));
  }
}

/** Errors only close the socket. */
function prepared<S extends Socket>(socket: S): S {
  return socket.setNoDelay().on('error', () => socket.destroy());
}

/** Sends a request with a short response. Resolves with false if the connection closes instead. */
export function getsResponse(socket: Socket, request = API_VERSIONS): Promise<boolean> {
  return new Promise((resolve) => {
    const onClose = (): void => resolve(false);
    socket.once('close', onClose).once('data', () => {
      socket.off('close', onClose);
      resolve(true);
    });
    socket.write(request);
  });
}

export function closeOf(socket: Socket): Promise<void> {
  return new Promise((resolve) => void socket.resume().once('close', () => resolve()));
}
