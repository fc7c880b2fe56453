/** All APIs of Kafka, by name and by API key. */
import type { AnyApi } from '../api';
import * as all from './all';

export * from './all';

/** Sorted by API key. */
export const APIS: readonly AnyApi[] = Object.values(all).sort((one, other) => one.key - other.key);

/** The API with that key; `undefined` if ottla does not know it. */
export const apiByKey = (key: number): AnyApi | undefined => BY_KEY.get(key);

const BY_KEY: ReadonlyMap<number, AnyApi> = new Map(APIS.map((api) => [api.key, api]));
