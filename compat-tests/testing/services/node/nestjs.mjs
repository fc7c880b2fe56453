/** A NestJS microservice with default settings, for the services that use this framework. */
import { createRequire } from 'node:module';

const load = createRequire(`${process.cwd()}/`);
const { Controller, Module } = load('@nestjs/common');
const { NestFactory } = load('@nestjs/core');
const { ClientKafka, EventPattern, Transport } = load('@nestjs/microservices');
export const { lastValueFrom } = load('rxjs');

/** Calls `handle(event, client)` for each event, until the service is asked to stop. */
export async function serveEvents(service, topic, handle) {
  const { servers, group } = service.options;
  const options = { client: { brokers: servers.split(',') }, consumer: { groupId: group } };
  // This client only emits, but it also joins a group of its own, without any topic.
  const client = new ClientKafka(options);
  await client.connect();

  class Events {
    onEvent(event) {
      return handle(event, client);
    }
  }
  class AppModule {}
  // Node.js has no syntax for decorators.
  const method = Object.getOwnPropertyDescriptor(Events.prototype, 'onEvent');
  EventPattern(topic)(Events.prototype, 'onEvent', method);
  Controller()(Events);
  Module({ controllers: [Events] })(AppModule);

  const app = await NestFactory.createMicroservice(AppModule, {
    transport: Transport.KAFKA,
    options,
  });
  await app.listen();
  service.emit('started');
  await service.stopRequested;
  await app.close();
  await client.close();
}
