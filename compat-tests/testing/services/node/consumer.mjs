/** A consumer that can be slow or fail at one record. See diagnoses/fixture.ts. */
import { setTimeout } from 'node:timers/promises';
import { consume } from './clients.mjs';

export function run(service) {
  const { handlerMs, onPoison } = service.options;
  const handle = async (value) => {
    service.emit('received');
    if (handlerMs) await setTimeout(handlerMs);
    if (value !== 'poison') return;
    if (onPoison === 'hang') await new Promise(() => {});
    if (onPoison === 'retry') throw new Error('this is not an order');
  };
  return consume(service, handle, (error) => service.emit('failed', error));
}
