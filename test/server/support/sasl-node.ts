/** A node whose listener SASL needs authentication, and raw clients that connect to it. */
import { SaslAuthenticate } from '../../../src/protocol/apis/sasl-authenticate';
import { SaslHandshake } from '../../../src/protocol/apis/sasl-handshake';
import { startSingleNode } from '../../support/single-node';
import { type LogLine, TestWorld } from '../../support/world';
import { RawClient } from './raw-client';

const PLAIN_MODULE = 'org.apache.kafka.common.security.plain.PlainLoginModule';
export const SASL_SETTINGS = {
  listeners: 'PLAINTEXT://one:9092,CONTROLLER://one:9093,SASL://one:9094',
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT',
  'listener.name.sasl.sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl.plain.sasl.jaas.config': `${PLAIN_MODULE} required user_alice="alice-secret" user_bob="bob-secret";`,
};

export async function startSaslNode(settings: Readonly<Record<string, string>> = {}) {
  const world = new TestWorld();
  const machine = world.machine('one');
  const clients = world.machine('client');
  const node = await startSingleNode(world, machine, { ...SASL_SETTINGS, ...settings });
  return {
    world,
    node,
    async connect(port = 9094): Promise<SaslClient> {
      const client = new SaslClient(clients.network, 'one', port);
      await world.advance(10);
      return client;
    },
    /** What the node has logged since the last call, except for other events. */
    linesAbout: (...events: string[]): LogLine[] =>
      machine.lines.filter(({ event }) => events.includes(event)),
  };
}

export class SaslClient extends RawClient {
  handshake(mechanism: string, version = 1): void {
    this.send(SaslHandshake, version, { mechanism });
  }

  authenticate(message: string | Uint8Array, version = 2): void {
    this.send(SaslAuthenticate, version, { authBytes: Buffer.from(message) });
  }
}
