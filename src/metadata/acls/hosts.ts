/** The hosts of ACLs: an IP address, a network such as `10.0.0.0/8`, or `*` for all. */

export const ANY_HOST = '*';

/** Whether an ACL for `pattern` applies to the IP address `host`. */
export function matchesHost(host: string, pattern: string): boolean {
  if (pattern === ANY_HOST || pattern === host) return true;
  const address = addressBits(host);
  if (address === undefined) return false;
  const slash = pattern.indexOf('/');
  if (slash < 0) return address === addressBits(pattern);
  const network = parseNetwork(pattern);
  return (
    network !== undefined &&
    address.length === network.bits.length &&
    address.startsWith(network.bits.slice(0, network.length))
  );
}

interface IpNetwork {
  /** The address as a string of binary digits. */
  readonly bits: string;
  readonly length: number;
}

/** Parses `10.0.0.0/8` or `2001:db8::/32`. Undefined if it is not in CIDR notation. */
export function parseNetwork(text: string): IpNetwork | undefined {
  const [, address = '', digits] = /^([^/]+)\/(\d{1,3})$/.exec(text) ?? [];
  const bits = addressBits(address);
  const length = Number(digits);
  return bits === undefined || length > bits.length ? undefined : { bits, length };
}

/** 32 or 128 binary digits. An IPv4 address inside an IPv6 address counts as IPv4, as in Java. */
function addressBits(text: string): string | undefined {
  const [, mapped] = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/i.exec(text) ?? [];
  const address = mapped ?? text.replace(/%.*/s, '');
  return address.includes(':') ? ipv6Bits(address) : ipv4Bits(address);
}

function ipv4Bits(address: string): string | undefined {
  const parts = address.split('.');
  if (parts.length !== 4 || !parts.every((part) => /^\d{1,3}$/.test(part) && Number(part) < 256)) {
    return undefined;
  }
  return parts.map((part) => Number(part).toString(2).padStart(8, '0')).join('');
}

function ipv6Bits(address: string): string | undefined {
  const [head = '', tail, ...more] = address.split('::');
  const groups = (part: string): readonly string[] => (part === '' ? [] : part.split(':'));
  const first = groups(head);
  const last = groups(tail ?? '');
  const missing = 8 - first.length - last.length;
  const isComplete = tail === undefined ? missing === 0 : missing > 0;
  const all = [...first, ...Array<string>(Math.max(missing, 0)).fill('0'), ...last];
  if (more.length > 0 || !isComplete || !all.every((group) => /^[\da-f]{1,4}$/i.test(group))) {
    return undefined;
  }
  return all.map((group) => Number.parseInt(group, 16).toString(2).padStart(16, '0')).join('');
}
