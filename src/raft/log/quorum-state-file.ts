/** The file `quorum-state`, which keeps the epoch, its leader and the vote (KIP-595, KIP-853). */
import { ZERO_UUID } from '../../base/ids';
import { OperatorError } from '../../base/operator-error';
import type { Disk } from '../../platform/platform';
import type { ElectionState } from '../core/epoch-state';

export const QUORUM_STATE_FILE = 'quorum-state';

/** A voter without this file could vote twice in an epoch. Only a single voter can omit it. */
const QUORUM_STATE_ADVICE =
  'Restore it from a backup. If this is the only controller of the cluster, you can delete it.';

/** Undefined if the directory of the metadata log has no such file. Throws QuorumStateFileError. */
export function readQuorumState(disk: Disk, dir: string): ElectionState | undefined {
  const path = `${dir}/${QUORUM_STATE_FILE}`;
  if (!disk.exists(path)) return undefined;
  try {
    return decodeQuorumState(disk.readFile(path));
  } catch (error) {
    if (!(error instanceof QuorumStateFileError)) throw error;
    throw new QuorumStateFileError(`${path} is corrupt: ${error.message}. ${QUORUM_STATE_ADVICE}`);
  }
}

/** One line of JSON, as Kafka writes it. */
export function encodeQuorumState(state: ElectionState): Buffer {
  const votedId = state.voted?.id ?? -1;
  const leaderId = state.leaderId ?? -1;
  const fields =
    state.kraftVersion === 0
      ? {
          clusterId: '',
          leaderId,
          leaderEpoch: state.epoch,
          votedId,
          appliedOffset: 0,
          currentVoters: state.voters.map((voterId) => ({ voterId })),
          data_version: 0,
        }
      : {
          leaderId,
          leaderEpoch: state.epoch,
          votedId,
          votedDirectoryId: state.voted?.directoryId ?? ZERO_UUID,
          data_version: 1,
        };
  return Buffer.from(JSON.stringify(fields), 'utf8');
}

/** Throws QuorumStateFileError if the bytes are not a quorum-state file of version 0 or 1. */
export function decodeQuorumState(bytes: Uint8Array): ElectionState {
  const fields = parse(Buffer.from(bytes).toString('utf8'));
  const version = fields.data_version;
  if (version !== 0 && version !== 1) {
    throw new QuorumStateFileError(`quorum-state has data_version ${String(version)}, not 0 or 1`);
  }
  const votedId = integer(fields, 'votedId');
  const leaderId = integer(fields, 'leaderId');
  const directory = version === 1 ? fields.votedDirectoryId : undefined;
  const directoryId =
    typeof directory === 'string' && directory !== ZERO_UUID ? directory : undefined;
  return {
    epoch: integer(fields, 'leaderEpoch'),
    leaderId: leaderId < 0 ? undefined : leaderId,
    voted: votedId < 0 ? undefined : { id: votedId, directoryId },
    voters: votersIn(fields.currentVoters),
    kraftVersion: version,
  };
}

/** The file is corrupt. The node cannot start until it is replaced. */
class QuorumStateFileError extends OperatorError {
  override readonly name = 'VoteFileError';
}

interface Fields {
  readonly data_version?: unknown;
  readonly leaderId?: unknown;
  readonly leaderEpoch?: unknown;
  readonly votedId?: unknown;
  readonly votedDirectoryId?: unknown;
  readonly currentVoters?: unknown;
}

function parse(text: string): Fields {
  const line = text.split('\n', 1)[0] ?? '';
  try {
    const value: unknown = JSON.parse(line);
    if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
      return value as Fields;
    }
  } catch (error) {
    throw new QuorumStateFileError(`quorum-state is not JSON: ${(error as Error).message}`);
  }
  throw new QuorumStateFileError('quorum-state is not a JSON object');
}

function integer(fields: Fields, name: 'leaderId' | 'leaderEpoch' | 'votedId'): number {
  const value = fields[name];
  if (typeof value !== 'number' || !Number.isInteger(value)) {
    throw new QuorumStateFileError(`quorum-state has no integer ${name}`);
  }
  return value;
}

function votersIn(value: unknown): number[] {
  if (!Array.isArray(value)) return [];
  return value
    .map((voter: unknown) => (voter as { voterId?: unknown } | null)?.voterId)
    .filter((id): id is number => typeof id === 'number');
}
