/** The field `ports` of a service. */
import { isMap, listOf, stringOf } from './fields';

/** Ports of the container, and where Docker publishes them on this machine. */
export interface PortMapping {
  /** Empty for all interfaces. */
  readonly address: string;
  readonly first: number;
  readonly last: number;
  /** The number under which `first` is published. Undefined if Docker chooses one. */
  readonly firstOnHost: number | undefined;
}

/** With `network_mode: host`. */
export const ALL_PORTS: PortMapping = { address: '', first: 0, last: 65_535, firstOnHost: 0 };

/** Only TCP ports. `text` replaces the variables in a value. An Error names the port. */
export function readPorts(
  ports: unknown,
  defaultAddress: string,
  text: (value: string) => string,
): PortMapping[] {
  const read = (value: unknown) => text(stringOf('ports', value)).trim();
  return listOf('ports', ports).flatMap((port) => {
    const { target, published, address, protocol } = isMap(port)
      ? {
          target: read(port.target),
          published: read(port.published),
          address: read(port.host_ip),
          protocol: read(port.protocol),
        }
      : shortForm(read(port));
    if (!/^(tcp)?$/i.test(protocol)) return [];
    const written = isMap(port) ? `${port.published ?? ''}:${port.target}` : String(port);
    const [first, last] = rangeOf(target, written);
    const firstOnHost = published === '' ? 0 : rangeOf(published, written)[0];
    const host = (address || defaultAddress).replace(/[[\]]/g, '');
    return [{ address: host, first, last, firstOnHost: firstOnHost || undefined }];
  });
}

/** `[[address:]published:]target[/protocol]`. An IPv6 address needs no brackets. */
function shortForm(text: string) {
  const [ports = '', protocol = ''] = text.split('/');
  const [target = '', published = '', ...address] = ports.split(':').reverse();
  return { target, published, address: address.reverse().join(':'), protocol };
}

function rangeOf(text: string, written: string): [first: number, last: number] {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  if (Number(first) <= Number(last) && Number(last) <= 65_535) return [Number(first), Number(last)];
  throw new Error(`ports has '${written}': use the form '19092:9092', and set its variables.`);
}

/** The addresses on this machine at which a port of the container is published. */
export const hostBindingsOf = (ports: readonly PortMapping[], port: number) =>
  ports
    .filter(({ first, last }) => first <= port && port <= last)
    .map(({ address, first, firstOnHost }) => ({
      address,
      port: firstOnHost === undefined ? undefined : firstOnHost + port - first,
    }));

/** Whether one of the entries takes this port of this machine. */
export const usesHostPort = (ports: readonly PortMapping[], port: number): boolean =>
  ports.some(
    ({ first, last, firstOnHost = 0 }) =>
      firstOnHost > 0 && firstOnHost <= port && port <= firstOnHost + last - first,
  );
