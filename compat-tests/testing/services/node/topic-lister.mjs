/** An admin client of kafkajs that lists the topics and stays connected. */
import { createKafkajs } from './clients.mjs';

export async function run(service) {
  await createKafkajs(service.options).admin().listTopics();
  service.emit('done');
}
