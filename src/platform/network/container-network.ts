/** Infers from the address of a client where it runs, as seen from inside a container. */
import { isLoopback } from '../../base/addresses';
import { systemErrorCode } from '../../base/system-error';
import type { MonotonicMs } from '../../base/times';
import type { Platform } from '../platform';

/**
 * - `inside`: in this container.
 * - `host`: it came through a published port, so it most likely runs on the container's host.
 * - `network`: in another container or on another machine, with a route to this container.
 */
export type ClientLocation = 'inside' | 'host' | 'network';

/** IPv4 addresses as numbers. The gateway is 0 if the addresses are reached directly. */
interface Route {
  readonly destination: number;
  readonly gateway: number;
  readonly mask: number;
}

/** `docker network connect` changes the routes of a running container. */
const ROUTES_MAX_AGE_MS = 1_000;
/** The kernels of the virtual machines in which Docker runs on macOS and Windows. */
const DESKTOP_KERNEL = /linuxkit|microsoft|orbstack/i;
/** Podman's virtual machine gets the connections of its host from this address. */
const PODMAN_HOST = '192.168.127.1';

export class ContainerNetwork {
  #routes: readonly Route[] = [];
  #readAtMs: MonotonicMs | undefined;
  #isDesktop: boolean | undefined;

  constructor(private readonly platform: Pick<Platform, 'clock' | 'files' | 'variables'>) {}

  /** Takes the two IP addresses of a connection. */
  locationOf(client: string, own: string): ClientLocation {
    if (isLoopback(client) || client === own) return 'inside';
    // In Kubernetes, pods and nodes reach the address of a pod, and nothing is published.
    if (this.platform.variables.KUBERNETES_SERVICE_HOST !== undefined) return 'network';
    // Docker gives the first address of a network to its gateway.
    if (client.includes(':')) return client.endsWith('::1') ? 'host' : 'network';
    const address = client.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);
    const routes = this.#currentRoutes();
    // Docker's proxy for published ports connects from the gateway.
    if (client === PODMAN_HOST || routes.some(({ gateway }) => gateway === address)) return 'host';
    const isOnSubnet = routes.some(
      ({ destination, gateway, mask }) => gateway === 0 && (address & mask) >>> 0 === destination,
    );
    this.#isDesktop ??= DESKTOP_KERNEL.test(this.#read('/proc/sys/kernel/osrelease'));
    // Nothing outside such a virtual machine has a route to a container.
    return this.#isDesktop && !isOnSubnet ? 'host' : 'network';
  }

  #currentRoutes(): readonly Route[] {
    const nowMs = this.platform.clock.monotonicMs();
    if (this.#readAtMs === undefined || nowMs - this.#readAtMs > ROUTES_MAX_AGE_MS) {
      this.#routes = parseRoutes(this.#read('/proc/net/route'));
      this.#readAtMs = nowMs;
    }
    return this.#routes;
  }

  /** Empty if the file cannot be read: only Linux has it. */
  #read(path: string): string {
    try {
      return this.platform.files.readFile(path).toString();
    } catch (error) {
      if (systemErrorCode(error) === undefined) throw error;
      return '';
    }
  }
}

/** The columns are described in route(8). Addresses are hexadecimal and little-endian. */
function parseRoutes(table: string): Route[] {
  const rows = table.matchAll(/^\S+\s+([\dA-F]{8})\s+([\dA-F]{8})(?:\s+\S+){4}\s+([\dA-F]{8})/gm);
  const addressOf = (hex = ''): number => Buffer.from(hex, 'hex').readUInt32LE();
  return Array.from(rows, ([, destination, gateway, mask]) => ({
    destination: addressOf(destination),
    gateway: addressOf(gateway),
    mask: addressOf(mask),
  }));
}
