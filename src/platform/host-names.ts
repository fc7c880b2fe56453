/** Looks up host names, to check settings at the start. */
import { lookup } from 'node:dns/promises';
import { networkInterfaces } from 'node:os';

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
