/** `--initial-controllers id@host:port:directoryId,…` (KIP-853). */

import type { NodeId, Uuid } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import { splitList } from '../../base/split-list';
import { isUuid } from '../../protocol/uuid';
import { MAX_KRAFT_VERSION, MIN_KRAFT_VERSION } from '../../raft/core/shared-state';
import { type VoterSet, voterSet } from '../../raft/core/voter-set';

export interface InitialController {
  readonly id: NodeId;
  readonly host: string;
  readonly port: number;
  readonly directoryId: Uuid;
}

const CONTROLLER = /^(\d+)@(?:\[([^\]]+)\]|([^:[\]]+)):(\d+):(.+)$/;

export function parseInitialControllers(text: string): InitialController[] {
  const controllers = splitList(text).map(parseController);
  if (controllers.length === 0)
    throw new OperatorError('--initial-controllers is empty: use id@host:port:directory-id.');
  for (const [what, of] of [
    ['id', ({ id }: InitialController) => String(id)],
    ['directory id', ({ directoryId }: InitialController) => directoryId],
  ] as const) {
    const values = controllers.map(of);
    const twice = values.find((value, index) => values.indexOf(value) !== index);
    if (twice !== undefined) {
      throw new OperatorError(`--initial-controllers contains the ${what} ${twice} twice.`);
    }
  }
  return controllers;
}

export const initialVoters = (
  controllers: readonly InitialController[],
  listenerName: string,
): VoterSet =>
  voterSet(
    controllers.map(({ id, host, port, directoryId }) => ({
      key: { id, directoryId },
      endpoints: [{ name: listenerName, host, port }],
      minKraftVersion: MIN_KRAFT_VERSION,
      maxKraftVersion: MAX_KRAFT_VERSION,
    })),
  );

function parseController(text: string): InitialController {
  const [, id, bracketed, plain, portText, directoryId] = CONTROLLER.exec(text) ?? [];
  const host = bracketed ?? plain;
  const port = Number(portText);
  const isSound =
    id !== undefined &&
    host !== undefined &&
    port <= 65535 &&
    Number(id) <= 0x7fffffff &&
    directoryId !== undefined &&
    isUuid(directoryId);
  if (isSound) return { id: Number(id), host, port, directoryId };
  throw new OperatorError(
    `--initial-controllers contains '${text}': use id@host:port:directory-id, with a directory ` +
      'id from `ottla storage random-uuid`.',
  );
}
