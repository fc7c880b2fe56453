/** Compose files that were written for Redpanda. */
import { deepStrictEqual, match } from 'node:assert';
import { registerSchemaCommand } from './registry';
import type { ImageCase } from './support/docker';
import { missingCompose } from './support/docker';
import { exchange } from './support/kafkajs';

const CLUSTER = `
x-health: &health
  test: ['CMD-SHELL', "rpk cluster health | grep -E 'Healthy:.+true'"]
  interval: 1s
  timeout: 60s
  retries: 120
services:
  first:
    image: $IMAGE
    command:
      - redpanda start
      - --smp 1
      - --kafka-addr outside://0.0.0.0:19092,inside://0.0.0.0:29092
      - --advertise-kafka-addr outside://localhost:19092,inside://first:29092
      - --advertise-rpc-addr first:33145
      - --schema-registry-addr inside://0.0.0.0:8081,outside://0.0.0.0:18081
    healthcheck: *health
  second:
    image: $IMAGE
    entrypoint: /usr/bin/rpk
    command: >
      redpanda start --seeds first:33145
      --kafka-addr inside://0.0.0.0:9092 --advertise-kafka-addr inside://second:9092
    healthcheck:
      <<: *health
      test: curl -f localhost:9644/v1/status/ready
  init:
    image: $IMAGE
    command: topic create orders -p 2 -r 2 -X brokers=first:29092
    depends_on:
      first: { condition: service_healthy }
      second: { condition: service_healthy }
`;

export const cases: readonly ImageCase[] = [
  {
    name: "two nodes with Redpanda's flags form a cluster, with a schema registry, in which rpk creates a topic",
    missing: missingCompose,
    async run(docker) {
      const project = docker.compose(CLUSTER);
      await project.run('up', '--detach');
      const [first, init] = [await project.container('first'), await project.container('init')];
      deepStrictEqual(await init.exitCode(), 0);
      match(await first.logs(), /Redpanda's HTTP proxy and admin API are not served/);
      match(await first.sh(registerSchemaCommand('localhost:18081')), /"id":1\b/);
      for (const address of ['first:8081', 'second:8081']) {
        deepStrictEqual(await first.sh(`curl -fsS ${address}/subjects`), '["orders-value"]');
      }
      const client = { brokers: ['second:9092'] };
      const { network } = project;
      const what = { client, topic: 'orders', network, send: ['a'], count: 1 };
      deepStrictEqual(await exchange(docker, what), ['a']);
      match(await first.sh('rpk topic list'), /^orders +2 +2$/m);
    },
  },
];
