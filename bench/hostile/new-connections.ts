/** Measures how soon a busy broker serves new connections. */
import { setTimeout as sleep } from 'node:timers/promises';
import { METADATA_ERROR_AT, metadataFrame } from '../frames';
import { LoadProcess } from '../load';
import { API_VERSIONS_FRAME } from './attacks';
import { RawConnection } from './raw-connection';
import { createTopics, type TargetBroker } from './target-broker';

export const BUSY_CONNECTIONS = 40;
export const NEW_CONNECTIONS = 100;
const BUSY_SECONDS = 600;

/**
 * Returns how many round trips an old connection made until the last new one had its response.
 * Rejects if the broker closes a connection.
 */
export async function countRoundTripsUntilServed({ client, port }: TargetBroker): Promise<number> {
  // Such a response is much more work for the broker than for the client, so the broker is never
  // idle.
  await createTopics(client, ['busy'], 300);
  const frame = metadataFrame('busy');
  const job = { port, depth: 1, frames: [frame], errorAt: METADATA_ERROR_AT };
  const load = new LoadProcess();
  const send = async (connection: RawConnection, bytes: Buffer): Promise<void> => {
    if (!(await connection.request(bytes))) throw new Error('the broker closed a connection');
  };
  try {
    await load.run({ ...job, connections: 1, seconds: 0.5 });
    const old = new RawConnection(port);
    // This job ends with its process.
    void load.run({ ...job, connections: BUSY_CONNECTIONS - 1, seconds: BUSY_SECONDS });
    await sleep(1000);
    const busyFrame = Buffer.from(frame, 'base64');
    await send(old, busyFrame);
    let [roundTrips, isAnswered] = [0, false];
    const keepBusy = async (): Promise<void> => {
      for (; !isAnswered; roundTrips++) await send(old, busyFrame);
    };
    const connectAll = async (): Promise<void> => {
      const connections = Array.from({ length: NEW_CONNECTIONS }, () => new RawConnection(port));
      await Promise.all(connections.map((connection) => send(connection, API_VERSIONS_FRAME)));
      isAnswered = true;
    };
    await Promise.all([keepBusy(), connectAll()]);
    return roundTrips;
  } finally {
    load.stop();
  }
}
