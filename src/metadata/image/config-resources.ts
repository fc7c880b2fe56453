/** Config resources (Kafka's ConfigResource) and the configs that are set on them. */

/** Kafka's numbers of the resource types. */
export const RESOURCE_TYPES = {
  topic: 2,
  broker: 4,
  brokerLogger: 8,
  clientMetrics: 16,
  group: 32,
} as const;

export type ResourceType = keyof typeof RESOURCE_TYPES;

/** A broker resource with an empty name is the default for all brokers. */
export interface ConfigResource {
  readonly type: ResourceType;
  readonly name: string;
}

/** Configs that are explicitly set on a resource, by name. */
export type Overrides = ReadonlyMap<string, string>;

export const NO_OVERRIDES: Overrides = new Map();

/** The key of a resource in the metadata image. */
export const resourceKey = (resource: ConfigResource): string =>
  `${RESOURCE_TYPES[resource.type]}:${resource.name}`;

export function resourceOfKey(key: string): ConfigResource {
  const colon = key.indexOf(':');
  const type = resourceTypeOf(Number(key.slice(0, colon)));
  if (type === undefined) throw new RangeError(`invalid resource key ${key}`);
  return { type, name: key.slice(colon + 1) };
}

/** The resource type with Kafka's number; `undefined` if the number is unknown. */
export const resourceTypeOf = (code: number): ResourceType | undefined => TYPES_BY_CODE.get(code);

const TYPES_BY_CODE = new Map<number, ResourceType>(
  Object.entries(RESOURCE_TYPES).map(([type, code]) => [code, type as ResourceType]),
);
