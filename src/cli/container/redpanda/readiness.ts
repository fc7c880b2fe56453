/**
 * Serves the one path of Redpanda's admin API that the health checks of compose files request.
 * Other requests get an error that says so.
 */

import { errorMessage } from '../../../base/system-error';
import type { ListeningSocket, Logger } from '../../../platform/platform';
import type { Address } from '../../../settings/listeners';
import { startHttpServer } from '../../../tools/http/server';
import { createJsonResponse, HttpError, type Route } from '../../../tools/http/types';

const READY_PATH = '/v1/status/ready';
const ADMIN_METHODS = ['GET', 'POST', 'PUT', 'DELETE'] as const;
/** Bodies are accepted, so that a POST gets the explanation and not an error about its size. */
const MAX_BODY_BYTES = 64 * 1024;

const ROUTES: readonly Route[] = [
  { method: 'GET', path: READY_PATH, handle: () => createJsonResponse('{"status":"ready"}') },
  ...ADMIN_METHODS.map((method) => ({
    method,
    path: '/*',
    maxBodyBytes: MAX_BODY_BYTES,
    handle: rejectRequest,
  })),
];

/**
 * Opens the admin port. It always reports readiness, so call this once the node accepts clients. If
 * the port cannot be opened, this warns and resolves with undefined: the node works without it.
 */
export async function serveReadiness(
  address: Address,
  log: Logger,
): Promise<ListeningSocket | undefined> {
  const mounts = [{ prefix: '', guards: [], routes: ROUTES }];
  try {
    return await startHttpServer({ ...address, log, mounts });
  } catch (error) {
    log.warn(`${READY_PATH} is not served`, { reason: errorMessage(error) });
    return undefined;
  }
}

function rejectRequest(): never {
  throw new HttpError(404, `ottla supports only GET ${READY_PATH} of Redpanda's admin API.`);
}
