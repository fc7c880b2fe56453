/** The section of the Controls view that moves the leadership of a partition to another node. */
import { useState } from 'preact/hooks';
import type { partitionDetail } from '../../../src/tools/console/cluster/overview';
import type { ResponseOf } from '../../lib/api';
import { escapeInvisible } from '../../lib/format';
import { type ReadState, useRead } from '../../lib/hooks';
import { getParam, setParams } from '../../lib/route';
import { Field, Section, Select, TextField } from '../../ui';
import { ControlForm } from './control-form';

type PartitionState = ResponseOf<typeof partitionDetail>;

/**
 * Shows the form that moves a leader. The topic and the partition are parameters of the URL, so
 * that the Cluster view can link to a form that is already filled in.
 */
export function LeaderSection() {
  const topic = getParam('topic') ?? '';
  const partition = getParam('partition') ?? '0';
  const partitionName = escapeInvisible(`${topic}-${partition}`);
  const partitionRead = usePartitionState(topic, partition);

  // The user's choice lapses if that node becomes the leader or falls out of sync.
  const [chosenNodeId, setChosenNodeId] = useState<number>();
  const candidateIds = partitionRead.data ? listInSyncFollowers(partitionRead.data) : [];
  const newLeaderId = candidateIds.find((id) => id === chosenNodeId) ?? candidateIds[0];

  return (
    <Section title="Leader">
      <ControlForm
        method="moveLeader"
        args={{ topic, partition: Number(partition), to: newLeaderId }}
        submitLabel="Move leader"
        effect={describeMove(partitionRead, partitionName, newLeaderId)}
        isDisabled={partitionRead.data === undefined}
        formatConfirmation={(leaderId) => `Node ${leaderId} leads ${partitionName}.`}
      >
        <div class="row">
          <TextField
            label="Topic"
            value={topic}
            onInput={(text) => setParams({ topic: text }, { replace: true })}
            isRequired
          />
          <TextField
            label="Partition"
            min={0}
            value={partition}
            onInput={(text) => setParams({ partition: text }, { replace: true })}
            isRequired
          />
          {newLeaderId !== undefined && (
            <NewLeaderField nodeIds={candidateIds} value={newLeaderId} onChange={setChosenNodeId} />
          )}
        </div>
      </ControlForm>
    </Section>
  );
}

interface NewLeaderFieldProps {
  /** The nodes that can become the leader. */
  nodeIds: readonly number[];
  value: number;
  onChange: (nodeId: number) => void;
}

function NewLeaderField({ nodeIds, value, onChange }: NewLeaderFieldProps) {
  const options = Object.fromEntries(nodeIds.map((id) => [id, `Node ${id}`]));
  return (
    <Field label="To">
      <Select value={String(value)} options={options} onChange={(id) => onChange(Number(id))} />
    </Field>
  );
}

/** Polls the leader and the replicas of a partition, once the user has filled in both inputs. */
function usePartitionState(topic: string, partition: string): ReadState<PartitionState> {
  const hasBothInputs = topic !== '' && partition !== '';
  return useRead(hasBothInputs ? '/cluster/partition' : undefined, { topic, partition });
}

function listInSyncFollowers({ isr, leader }: PartitionState): number[] {
  return isr.filter((id) => id !== leader);
}

/** Says what the move will do, or why the read failed. Returns undefined before any response. */
function describeMove(
  { data, error }: ReadState<PartitionState>,
  partitionName: string,
  newLeaderId: number | undefined,
): string | undefined {
  if (error) return escapeInvisible(error.message);
  if (data === undefined) return undefined;

  if (newLeaderId === undefined) {
    return (
      `${partitionName} has no other in-sync replica, which a cluster of several nodes needs ` +
      'for a move. A single node imitates it: connected clients get NOT_LEADER_OR_FOLLOWER once.'
    );
  }
  return (
    `Moves the leader of ${partitionName} from node ${data.leader} to node ${newLeaderId}, ` +
    'which becomes its preferred leader.'
  );
}
