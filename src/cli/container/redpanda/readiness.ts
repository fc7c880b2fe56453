/** The one path of Redpanda's admin API that health checks request. */
import { errorMessage } from '../../../base/system-error';
import type { ListeningSocket, Logger } from '../../../platform/platform';
import type { Address } from '../../../settings/listeners';
import { startHttpServer } from '../../../tools/http/server';
import { HttpError, jsonResponse, type Route } from '../../../tools/http/types';

const READY = '/v1/status/ready';

const fail = (): never => {
  throw new HttpError(404, `ottla supports only GET ${READY} of Redpanda's admin API.`);
};
const ROUTES: readonly Route[] = [
  { method: 'GET', path: READY, handle: () => jsonResponse('{"status":"ready"}') },
  ...(['GET', 'POST', 'PUT', 'DELETE'] as const).map((method) => ({
    method,
    path: '/*',
    maxBodyBytes: 65_536,
    handle: fail,
  })),
];

/** Call this when the node accepts clients. The node also works if the port is in use. */
export const serveReadiness = (address: Address, log: Logger) =>
  startHttpServer({ ...address, log, mounts: [{ prefix: '', guards: [], routes: ROUTES }] }).catch(
    (error: unknown): ListeningSocket | undefined => {
      log.warn(`${READY} is not served`, { reason: errorMessage(error) });
      return undefined;
    },
  );
