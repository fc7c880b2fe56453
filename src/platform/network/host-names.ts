/** Looks up host names. */
import dns from 'node:dns';
import { lookup } from 'node:dns/promises';
import type { LookupFunction } from 'node:net';
import { networkInterfaces } from 'node:os';

const waiting = new Map<string, Parameters<LookupFunction>[2][]>();

/**
 * The `lookup` of a socket. Connections to one host share a lookup that is in progress. Node runs
 * only two at a time, and the name of a stopped container can take seconds to fail. So the many
 * attempts to reach a dead node would delay the connections to all others.
 */
export const sharedLookup: LookupFunction = (host, options, callback) => {
  const key = `${host} ${options.family} ${options.all}`;
  if (waiting.get(key)?.push(callback)) return;
  const callbacks = [callback];
  waiting.set(key, callbacks);
  dns.lookup(host, options, (error, address, family) => {
    waiting.delete(key);
    for (const each of callbacks) each(error, address, family);
  });
};

/** The IP addresses of a host. Empty if it does not resolve, for whatever reason. */
export const addressesOf = (host: string): Promise<string[]> =>
  lookup(host, { all: true }).then(
    (found) => found.map(({ address }) => address),
    () => [],
  );

/** Whether this machine can listen on the host. */
export async function isThisMachine(host: string): Promise<boolean> {
  const own = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  const isOwn = (found: string): boolean =>
    found.startsWith('127.') || own.some(({ address }) => address === found);
  return (await addressesOf(host)).some(isOwn);
}
