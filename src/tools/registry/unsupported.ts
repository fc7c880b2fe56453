/**
 * Detects the features of Confluent's registry that ottla lacks, in requests and in what another
 * registry has stored. Ignoring them would silently drop a rule or an encryption, so they fail.
 */
import { UnsupportedError } from './errors';

/** The fields of schemas and configs that ottla does not support, with their features. */
const UNSUPPORTED_FIELDS = {
  defaultMetadata: 'metadata in configs',
  overrideMetadata: 'metadata in configs',
  ruleSet: 'rules and encryption',
  defaultRuleSet: 'rules and encryption',
  overrideRuleSet: 'rules and encryption',
  aliasForDeks: 'rules and encryption',
  schemaTagsToAdd: 'tags',
  schemaTagsToRemove: 'tags',
  propagateSchemaTags: 'tags',
  alias: 'aliases',
  compatibilityGroup: 'compatibility groups',
  validateFields: 'reserved fields',
};

/** The nesting of `{"domainRules":[]}`, the deepest value that serializers send for nothing. */
const MAX_EMPTY_DEPTH = 2;

/** Whether a request, a version or a config uses a feature that ottla lacks. */
export function hasUnsupportedField(fields: object): boolean {
  return findUnsupportedField(fields) !== undefined;
}

/**
 * Throws an UnsupportedError if `fields` use a feature that ottla lacks. `owner` names the object
 * in the message, as in "the request".
 */
export function rejectUnsupportedFields(fields: object, owner: string): void {
  const field = findUnsupportedField(fields);
  if (field === undefined) return;
  throw new UnsupportedError(field.feature, { owner, field: field.name });
}

function findUnsupportedField(fields: object): { name: string; feature: string } | undefined {
  for (const [name, feature] of Object.entries(UNSUPPORTED_FIELDS)) {
    if (enablesFeature(Reflect.get(fields, name))) return { name, feature };
  }
  return undefined;
}

/**
 * Clients send unused fields as null, false, "", or as objects and lists without content. Inside
 * those, an empty string is content, as in `{"properties":{"owner":""}}`.
 */
function enablesFeature(value: unknown, depth = 0): boolean {
  if (value === '') return depth > 0;
  if (!value) return false;
  if (typeof value !== 'object' || depth >= MAX_EMPTY_DEPTH) return true;
  return Object.values(value).some((child) => enablesFeature(child, depth + 1));
}
