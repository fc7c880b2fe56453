/** A compose file that was written for confluentinc/cp-schema-registry. */
import { deepStrictEqual, match } from 'node:assert';
import { type ImageCase, missingCompose } from './support/docker';

/** The second registry is from the time of ZooKeeper. Neither waits for Kafka in the file. */
const FILE = `
services:
  zookeeper:
    image: $IMAGE
    environment: { ZOOKEEPER_CLIENT_PORT: 2181 }
  kafka:
    image: $IMAGE
    environment:
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:29092
      OTTLA_REGISTRY: 'true'
    depends_on: [zookeeper]
  registry:
    image: $IMAGE
    environment:
      SCHEMA_REGISTRY_HOST_NAME: registry
      SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: PLAINTEXT://kafka:29092
      SCHEMA_REGISTRY_LISTENERS: http://0.0.0.0:8085
    healthcheck: { test: nc -z localhost 8085 && cub sr-ready localhost 8085 5, interval: 1s }
  old:
    image: $IMAGE
    environment:
      SCHEMA_REGISTRY_HOST_NAME: old
      SCHEMA_REGISTRY_KAFKASTORE_CONNECTION_URL: zookeeper:2181
      SCHEMA_REGISTRY_KAFKASTORE_TOPIC: old-schemas
      SCHEMA_REGISTRY_AVRO_COMPATIBILITY_LEVEL: full
    depends_on: [zookeeper]
`;

/** A command that registers a schema for `orders-value`. */
export const registerSchemaCommand = (address: string): string =>
  `curl -fsS -H 'content-type: application/json' -d '{"schema":"\\"int\\""}' ` +
  `${address}/subjects/orders-value/versions`;

export const cases: readonly ImageCase[] = [
  {
    name: "containers with the variables of Confluent's schema registry take its place",
    missing: missingCompose,
    async run(docker) {
      const project = docker.compose(FILE);
      await project.run('up', '--detach', '--wait');
      const registry = await project.container('registry');
      const get = (url: string) => registry.sh(`curl -fsS ${url}`);
      match(await registry.logs(), /Server started, listening for requests/);
      match(await registry.sh(registerSchemaCommand('registry:8085')), /"id":1\b/);
      await project.run('restart', 'registry');
      await registry.untilHealth();
      deepStrictEqual(await get('registry:8085/subjects'), '["orders-value"]');
      deepStrictEqual(await get('kafka:8081/subjects'), '["orders-value"]');
      deepStrictEqual(await get('old:8081/subjects'), '[]');
      match(await get('old:8081/config'), /"FULL"/);
    },
  },
];
