/**
 * Vitest starts a new process or thread for each test file, so its main process keeps the brokers.
 * A worker borrows one for as long as its connection to that process is open. No broker thus has
 * two workers, and the clients that a file has left behind end before the next file gets it.
 * `VITEST_POOL_ID` promises neither: several pools of one run use the same ids.
 */
import { once } from 'node:events';
import { type AddressInfo, createServer, Socket } from 'node:net';
import type { RunnerOptions } from '../../index';
import { readLine } from '../../platform/network/read-line';
import { childEnvironment } from '../../platform/process/child-isolation';
import {
  type BrokerCommand,
  isRunning,
  type ProvidedBroker,
  startCommand,
  stopCommand,
  type TestRun,
} from './broker-command';

const LOOPBACK = '127.0.0.1';

/** In the main process: the commands that no worker uses, with the run id of their project. */
const idleCommands = new Map<BrokerCommand, string>();
/** In a worker: its broker. Without isolation, it keeps that for the next files of the project. */
let lease: { port: number; socket: Socket; command: ProvidedBroker } | undefined;

/** Opens the pool of a project. It starts a broker only when a worker finds no idle one. */
export async function openPool(options: RunnerOptions, run: TestRun) {
  const commands: BrokerCommand[] = [];

  async function takeCommand(env: NodeJS.ProcessEnv): Promise<[BrokerCommand, boolean]> {
    for (const [command, runId] of idleCommands) {
      if (runId !== run.id) continue;
      idleCommands.delete(command);
      if (isRunning(command)) return [command, true];
    }
    // The broker of the previous project may have the same fixed port.
    const otherCommands = [...idleCommands.keys()];
    idleCommands.clear();
    await Promise.all(otherCommands.map(stopCommand));
    const command = await startCommand(options, run, env);
    commands.push(command);
    return [command, false];
  }

  async function serveWorker(socket: Socket): Promise<void> {
    const closed = new Promise((resolve) => socket.on('close', resolve));
    // Any user can connect to the port, but only the workers know the id. It has its own line, so
    // that even many connections of others cannot fill our memory.
    const runId = await readLine(socket, run.id.length);
    if (runId !== run.id) throw new Error('This is not a worker of the run.');
    const envLine = await readLine(socket);
    if (envLine === undefined) return;
    const env: NodeJS.ProcessEnv = JSON.parse(envLine);
    const [command, isReused] = await takeCommand(env).catch((error: unknown) => {
      // Vitest does not wait for a worker to exit, so its broker may still have had a fixed port.
      if (idleCommands.size === 0) throw error;
      return takeCommand(env);
    });
    socket.resume().write(`${JSON.stringify({ readyLine: command.readyLine, isReused })}\n`);
    // After a crash of the broker, the worker must ask for another one.
    const disconnect = () => socket.destroy();
    command.child.once('exit', disconnect);
    await closed;
    command.child.off('exit', disconnect);
    idleCommands.set(command, run.id);
  }

  const server = createServer((socket) => {
    // A killed worker resets its connection, which then closes.
    socket.unref().on('error', () => undefined);
    serveWorker(socket).catch(({ message }: Error) =>
      // A paused socket would not notice that its peer closes it.
      socket.resume().end(`${JSON.stringify({ error: message })}\n`),
    );
  });
  await once(server.unref().listen(0, LOOPBACK), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    async close(): Promise<void> {
      server.close();
      await Promise.all(commands.map(stopCommand));
    },
  };
}

/** Returns the broker of this worker. Rejects with the command's message if it cannot start. */
export async function borrowCommand(port: number, runId: string): Promise<ProvidedBroker> {
  if (lease?.port === port && !lease.socket.destroyed) return { ...lease.command, isReused: true };
  lease?.socket.destroy();

  const socket = new Socket().connect(port, LOOPBACK);
  // The configuration can give workers variables that the main process does not have.
  socket.write(`${runId}\n${JSON.stringify(childEnvironment())}\n`);
  const line = await readLine(socket);
  // An error closes the socket, and the next file then asks again.
  socket.on('error', () => undefined);
  socket.unref().resume();
  if (line === undefined) throw new Error("ottla: Vitest's main process has no broker.");
  const response: ProvidedBroker | { error: string } = JSON.parse(line);
  if ('error' in response) throw new Error(response.error);
  lease = { port, socket, command: response };
  return response;
}
