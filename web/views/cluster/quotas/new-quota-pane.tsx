/** The pane of the Cluster view's Quotas tab in which a user sets a quota. */
import { useState } from 'preact/hooks';
import { invariant } from '../../../../src/base/invariant';
import { post } from '../../../lib/api';
import { announce, Detail, Field, Form, Select, TextField } from '../../../ui';
import { closeDetail } from '../list';
import {
  buildSetCommand,
  describeQuota,
  ENTITY_TYPE_LABELS,
  type EntityType,
  listQuotaNames,
  QUOTA_UNITS,
  type Quota,
} from './quota';

/** The state of the form's inputs. */
interface QuotaDraft {
  readonly entityType: EntityType;
  /** Empty for the default quota of the entity type. */
  readonly entityName: string;
  /** Absent until the user chooses a quota. A change of entity type can invalidate the choice. */
  readonly quotaName?: string;
  readonly limit: string;
}

const INITIAL_DRAFT: QuotaDraft = { entityType: 'client-id', entityName: '', limit: '' };

/** Shows the form that sets a quota. If the entity already has that quota, the form replaces it. */
export function NewQuotaPane() {
  const [draft, setDraft] = useState(INITIAL_DRAFT);
  const updateDraft = (changes: Partial<QuotaDraft>) => setDraft({ ...draft, ...changes });

  const quota = buildQuota(draft);
  const quotaNames = listQuotaNames(draft.entityType);
  const quotaOptions = Object.fromEntries(quotaNames.map((name) => [name, name]));

  return (
    <Detail label="New quota" title="Set a quota" onClose={closeDetail}>
      <Form
        submitLabel="Set quota"
        effect={draft.limit !== '' && describeQuota(quota)}
        command={buildSetCommand(quota)}
        onSubmit={() => saveQuota(quota)}
        onCancel={closeDetail}
      >
        <div class="row">
          <Field label="Applies to">
            <Select
              value={draft.entityType}
              options={ENTITY_TYPE_LABELS}
              onChange={(entityType) => updateDraft({ entityType })}
            />
          </Field>
          <TextField
            label="Name"
            hint="Leave empty for the default quota."
            value={draft.entityName}
            onInput={(entityName) => updateDraft({ entityName })}
          />
        </div>
        <div class="row">
          <Field label="Quota">
            <Select
              value={quota.name}
              options={quotaOptions}
              onChange={(quotaName) => updateDraft({ quotaName })}
            />
          </Field>
          <TextField
            label="Limit"
            hint={QUOTA_UNITS[quota.name]}
            min={1}
            value={draft.limit}
            onInput={(limit) => updateDraft({ limit })}
            isRequired
          />
        </div>
      </Form>
    </Detail>
  );
}

/** Converts the inputs to a quota. Its name defaults to the first that fits the entity type. */
function buildQuota({ entityType, entityName, quotaName, limit }: QuotaDraft): Quota {
  const validNames = listQuotaNames(entityType);
  const name = validNames.find((validName) => validName === quotaName) ?? validNames[0];
  invariant(name !== undefined, 'every entity type has at least one quota');

  return { entity: { [entityType]: entityName || null }, name, value: Number(limit) };
}

async function saveQuota(quota: Quota): Promise<void> {
  await post('/cluster/quotas/set', quota);
  announce('Set the quota.');
  closeDetail();
}
