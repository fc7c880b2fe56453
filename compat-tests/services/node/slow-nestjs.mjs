/** The slow service with NestJS. See idle/frameworks.ts. */
import { createRequire } from 'node:module';
import { setTimeout } from 'node:timers/promises';

const load = createRequire(`${process.cwd()}/`);
const { Controller, Module } = load('@nestjs/common');
const { NestFactory } = load('@nestjs/core');
const { ClientKafka, EventPattern, Transport } = load('@nestjs/microservices');
const { lastValueFrom } = load('rxjs');

export async function run(service) {
  const { servers, group } = service.options;
  const options = { client: { brokers: servers.split(',') }, consumer: { groupId: group } };
  // This client only emits, but it also joins a group of its own, without any topic.
  const client = new ClientKafka(options);
  await client.connect();

  class Billing {
    async bill(order) {
      for (const delayMs of order.delaysMs) {
        await setTimeout(delayMs);
        await lastValueFrom(client.emit('invoices', order));
      }
    }
  }
  class BillingModule {}
  // Node.js has no syntax for decorators.
  const method = Object.getOwnPropertyDescriptor(Billing.prototype, 'bill');
  EventPattern('orders')(Billing.prototype, 'bill', method);
  Controller()(Billing);
  Module({ controllers: [Billing] })(BillingModule);

  const app = await NestFactory.createMicroservice(BillingModule, {
    transport: Transport.KAFKA,
    options,
  });
  await app.listen();
  service.emit('started');
  await service.stopRequested;
  await app.close();
  await client.close();
}
