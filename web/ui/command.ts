/** Builds the `ottla` command lines that the console offers for copying. */
import { shellCommand } from '../lib/format';
import { getServerInfo } from '../lib/info';

/** Builds a shell-quoted command for this cluster from the arguments after `ottla`. */
export function buildOttlaCommand(args: readonly (string | number)[]): string {
  return withBootstrapServers(shellCommand(['ottla', ...args]));
}

/** Appends the address of this cluster. Without it, the command would act on localhost:9092. */
export function withBootstrapServers(command: string): string {
  return `${command} ${shellCommand(['-b', getServerInfo().bootstrapServers])}`;
}
