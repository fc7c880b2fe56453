/** Keeps the broker of a worker of Jest or Vitest from one test file to the next. */
import { runInThisContext } from 'node:vm';
import type { RemoteBroker, RunnerOptions } from '../../index';
import {
  type BrokerCommand,
  connectTo,
  isRunning,
  startCommand,
  stopCommand,
  stringifyOptions,
  type TestRun,
} from './broker-command';

/**
 * The commands of this thread, by their options as JSON. A runner can give each test file new
 * globals and modules, so the map belongs to the real global object.
 */
const commands: Map<string, BrokerCommand> = runInThisContext(
  "globalThis[Symbol.for('ottla.commands')] ??= new Map()",
);

/** Returns a broker for the next test file. Unless it is shared, it is clean. */
export async function provideBroker(options: RunnerOptions, run: TestRun): Promise<RemoteBroker> {
  const key = stringifyOptions(options);
  const existing = commands.get(key);
  if (existing !== undefined && isRunning(existing)) {
    const broker = await connectTo(existing.readyJson);
    if (!options.shared) await broker.reset({ deleteTopics: true, deleteSubjects: 'own' });
    return broker;
  }
  // The broker of the previous project may have the same fixed port.
  for (const [otherOptions, other] of commands) {
    if (!JSON.parse(otherOptions).shared) await stopCommand(other);
  }
  const command = await startCommand(options, run);
  commands.set(key, command);
  return connectTo(command.readyJson);
}

/** A clean stop names the clients that are still connected, which would keep the runner alive. */
export async function stopBrokers(): Promise<void> {
  await Promise.all(Array.from(commands.values(), stopCommand));
}
