/** Opens a listener on all addresses of its host, with the same port. */
import { InUseError, OperatorError } from '../base/operator-error';
import { systemErrorCode } from '../base/system-error';
import type { ListeningSocket } from '../platform/platform';
import type { ListenerOptions, Server } from '../server/server';
import { isWildcardAddress, type ListenerConfig } from '../settings/listeners';

/** How many attempts are made to find a port that is free on all addresses. */
const ATTEMPTS = 20;

/** An open listener. Its ports are never 0, and local processes can reach `host` and `port`. */
export type BoundListener = ListenerConfig;

/** The TLS and SASL configuration of a listener. */
type Security = Pick<ListenerOptions, 'tls' | 'sasl'>;
type Plan = ListenerConfig & Security;

/** With port 0, the listener gets none of `reservedPorts`, which other listeners open later. */
export async function bindListener(
  server: Server,
  plan: ListenerConfig,
  security: Security,
  reservedPorts: readonly number[],
): Promise<BoundListener> {
  const port = await bindAll(server, { ...plan, ...security }, reservedPorts);
  return {
    ...plan,
    host: isWildcardAddress(plan.host) ? 'localhost' : plan.host,
    port,
    advertised: { ...plan.advertised, port: plan.advertised.port || port },
  };
}

async function bindAll(
  server: Server,
  plan: Plan,
  reservedPorts: readonly number[],
): Promise<number> {
  const [first, ...others] = hostsOf(plan.host);
  for (let attempt = 1; ; attempt++) {
    const opened = [await bindFirst(server, plan, first)];
    const { port } = opened[0] as ListeningSocket;
    if (plan.port === 0 && reservedPorts.includes(port) && attempt < ATTEMPTS) {
      await opened[0]?.close();
      continue;
    }
    try {
      for (const host of others) await bindOther(server, plan, host, port, opened);
      return port;
    } catch (error) {
      for (const listening of opened) await listening.close();
      if (plan.port !== 0 || systemErrorCode(error) !== 'EADDRINUSE' || attempt === ATTEMPTS) {
        throw bindError(plan, error);
      }
    }
  }
}

async function bindFirst(server: Server, plan: Plan, host: string): Promise<ListeningSocket> {
  try {
    return await server.listen({ ...optionsOf(plan), host });
  } catch (error) {
    if (host === '::' && isWithoutAddress(error)) {
      return server.listen({ ...optionsOf(plan), host: '0.0.0.0' }).catch((again: unknown) => {
        throw bindError(plan, again);
      });
    }
    throw bindError(plan, error);
  }
}

/** Ignores an address that does not exist, because the machine may not have IPv6. */
async function bindOther(
  server: Server,
  plan: Plan,
  host: string,
  port: number,
  opened: ListeningSocket[],
): Promise<void> {
  try {
    opened.push(await server.listen({ ...optionsOf(plan), host, port }));
  } catch (error) {
    if (!isWithoutAddress(error)) throw error;
  }
}

/** `localhost` means both loopback addresses, because some clients try IPv6 first. */
function hostsOf(host: string): readonly [string, ...string[]] {
  if (host.toLowerCase() === 'localhost') return ['127.0.0.1', '::1'];
  return [host === '' ? '::' : host];
}

const optionsOf = (plan: Plan): ListenerOptions => ({
  name: plan.name,
  type: plan.isForControllers ? 'controller' : 'broker',
  protocol: plan.protocol,
  tls: plan.tls,
  sasl: plan.sasl,
  host: plan.host,
  port: plan.port,
});

function bindError(plan: Plan, error: unknown): unknown {
  const where = `${plan.host === '' ? 'every address' : plan.host}, port ${plan.port}`;
  switch (systemErrorCode(error)) {
    case 'EADDRINUSE':
      return new InUseError(
        `The listener ${plan.name} cannot use port ${plan.port}, because it is in use.`,
        'Stop the other program, or choose another port (0 means any free port).',
      );
    case 'EACCES':
      return new OperatorError(
        `The listener ${plan.name} has no permission to use ${where}: choose another port.`,
      );
    case 'EADDRNOTAVAIL':
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return new OperatorError(
        `The listener ${plan.name} cannot bind to ${plan.host}: not an address of this machine.`,
      );
    default:
      return error;
  }
}

const isWithoutAddress = (error: unknown): boolean =>
  ['EADDRNOTAVAIL', 'EAFNOSUPPORT'].includes(systemErrorCode(error) ?? '');
