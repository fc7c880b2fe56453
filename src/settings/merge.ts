/** Combines the properties of several sources, such as a file and the environment. */
import type { Properties } from './settings';

/** Pairs of equivalent settings. If a source sets either one, it overrides both. */
const ALTERNATIVES = [
  ['node.id', 'broker.id'],
  ['log.dirs', 'log.dir'],
  ['inter.broker.listener.name', 'security.inter.broker.protocol'],
];

/** Later sources win. */
export function merge(...sources: readonly Properties[]): Properties {
  const merged = new Map<string, string>();
  for (const source of sources) {
    const overridden = ALTERNATIVES.filter((names) => names.some((name) => source.has(name)));
    for (const name of overridden.flat()) merged.delete(name);
    for (const [name, value] of source) merged.set(name, value);
  }
  return merged;
}

/** Whether `merge` would let this source replace the setting. */
export function overridesSetting(source: Properties, name: string): boolean {
  const equivalents = ALTERNATIVES.find((names) => names.includes(name)) ?? [name];
  return equivalents.some((equivalent) => source.has(equivalent));
}
