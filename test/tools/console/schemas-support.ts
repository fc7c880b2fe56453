/** For the tests of the console with a schema registry. */
import type { RunningBroker } from '../../../src';

/** An Avro record with these fields. */
export const recordOf = (name: string, fields: object[]): string =>
  JSON.stringify({ type: 'record', name, namespace: 'shop', fields });

/** Returns the id. */
export async function register(broker: RunningBroker, subject: string, schema: string, more = {}) {
  const url = `${broker.registryUrl}/subjects/${encodeURIComponent(subject)}/versions`;
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify({ schema, ...more });
  const answer = await (await fetch(url, { method: 'POST', headers, body })).json();
  expect(answer).toMatchObject({ id: expect.any(Number) });
  return (answer as { id: number }).id;
}
