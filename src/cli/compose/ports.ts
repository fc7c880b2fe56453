/**
 * Reads the field `ports` of a compose service, and tells where Docker would publish a port of the
 * container. ottla listens at the same place, so that clients need no change.
 */

import { ANY_FREE_PORT, MAX_PORT } from '../../base/addresses';
import { type Fields, isMap, readList, readString } from './fields';
import type { Interpolator } from './variables';

/** Both ends are inclusive. */
interface PortRange {
  readonly first: number;
  readonly last: number;
}

/** A range of the container's ports, and where Docker publishes it on this machine. */
export interface PortMapping extends PortRange {
  /** The address on this machine. Empty for all interfaces. */
  readonly address: string;
  /** The number under which `first` is published. Undefined if Docker chooses one. */
  readonly firstOnHost: number | undefined;
}

/** Where Docker publishes one port on this machine. */
export interface HostBinding {
  /** Empty for all interfaces. */
  readonly address: string;
  /** Undefined if Docker chooses one. */
  readonly port: number | undefined;
}

/** The parts of one item of `ports`. An omitted part is empty. */
interface PortEntry {
  readonly target: string;
  readonly published: string;
  readonly address: string;
  readonly protocol: string;
  /** The ports before interpolation, for error messages. */
  readonly sourceText: string;
}

/** Matches `9092` or `9092-9094`. */
const PORT_RANGE = /^(\d+)(?:-(\d+))?$/;
const IPV6_BRACKETS = /[[\]]/g;

/** The effect of `network_mode: host`: each port of the container is that of this machine. */
export const ALL_PORTS: PortMapping = { address: '', first: 0, last: MAX_PORT, firstOnHost: 0 };

/** Reads the TCP items of `ports`. Throws an Error that quotes an invalid item. */
export function readPorts(
  ports: unknown,
  defaultAddress: string,
  expand: Interpolator,
): PortMapping[] {
  const mappings: PortMapping[] = [];
  for (const item of readList('ports', ports)) {
    const entry = isMap(item) ? readLongSyntax(item, expand) : readShortSyntax(item, expand);
    const isTcp = entry.protocol === '' || entry.protocol.toLowerCase() === 'tcp';
    if (isTcp) mappings.push(toMapping(entry, defaultAddress));
  }
  return mappings;
}

/** Returns each place on this machine at which a port of the container is published. */
export function findHostBindings(
  mappings: readonly PortMapping[],
  containerPort: number,
): HostBinding[] {
  return mappings
    .filter(({ first, last }) => first <= containerPort && containerPort <= last)
    .map(({ address, first, firstOnHost }) => ({
      address,
      port: firstOnHost === undefined ? undefined : firstOnHost + containerPort - first,
    }));
}

/** Whether a mapping reserves this port of this machine. */
export function usesHostPort(mappings: readonly PortMapping[], hostPort: number): boolean {
  // A container on the host's network could use any port, but Docker reserves none for it.
  const explicitMappings = mappings.filter((mapping) => mapping !== ALL_PORTS);
  return explicitMappings.some(({ first, last, firstOnHost }) => {
    if (firstOnHost === undefined) return false;
    const lastOnHost = firstOnHost + last - first;
    return firstOnHost <= hostPort && hostPort <= lastOnHost;
  });
}

function readLongSyntax(item: Fields, expand: Interpolator): PortEntry {
  return {
    target: readText(item.target, expand),
    published: readText(item.published, expand),
    address: readText(item.host_ip, expand),
    protocol: readText(item.protocol, expand),
    sourceText: `${item.published ?? ''}:${item.target}`,
  };
}

/** Reads `[[address:]published:]target[/protocol]`. An IPv6 address needs no brackets. */
function readShortSyntax(item: unknown, expand: Interpolator): PortEntry {
  const [mapping = '', protocol = ''] = readText(item, expand).split('/');
  const parts = mapping.split(':');
  const target = parts.pop() ?? '';
  const published = parts.pop() ?? '';
  return { target, published, address: parts.join(':'), protocol, sourceText: String(item) };
}

function readText(value: unknown, expand: Interpolator): string {
  return expand(readString('ports', value)).trim();
}

function toMapping(entry: PortEntry, defaultAddress: string): PortMapping {
  const { first, last } = parseRange(entry.target, entry.sourceText);
  // Only the start of the published range matters. Either it is as long as the container's range,
  // or it offers a choice for a single port, and then ottla takes the first.
  const hostPort = parseRange(entry.published || '0', entry.sourceText).first;
  // Docker chooses the port if the file omits it or says 0.
  const firstOnHost = hostPort === ANY_FREE_PORT ? undefined : hostPort;
  const address = (entry.address || defaultAddress).replace(IPV6_BRACKETS, '');
  return { address, first, last, firstOnHost };
}

function parseRange(text: string, sourceText: string): PortRange {
  const match = PORT_RANGE.exec(text);
  if (match !== null) {
    const first = Number(match[1]);
    const last = Number(match[2] ?? first);
    if (first <= last && last <= MAX_PORT) return { first, last };
  }
  throw new Error(`ports has '${sourceText}': use the form '19092:9092', and set its variables.`);
}
