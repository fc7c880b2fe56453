/** The address of this machine. It is not in `host-names.ts`, because that loads Node's DNS. */
import { networkInterfaces } from 'node:os';

/** An address at which other machines can reach this one, or else `localhost`. */
export function localHost(): string {
  const addresses = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  const reachable = addresses.filter(
    ({ internal, address }) => !internal && !address.startsWith('fe80:'),
  );
  const first = reachable.find(({ family }) => family === 'IPv4') ?? reachable[0];
  return first?.address ?? 'localhost';
}
