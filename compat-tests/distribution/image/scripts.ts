/** Kafka's scripts in the image. The suite kafka-tools compares their output with the originals. */
import { strictEqual } from 'node:assert';
import { type ImageCase, missingCompose } from './support/docker';

export const cases: readonly ImageCase[] = [
  {
    name: 'an init container waits for the broker, and uses the scripts under all their paths',
    missing: missingCompose,
    async run(docker) {
      const project = docker.compose(`services:
        kafka:
          image: $IMAGE
          healthcheck:
            test: /opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:9092
            interval: 1s
            retries: 100
        init:
          image: $IMAGE
          entrypoint: [/bin/sh, -ec]
          command:
            - |
              kafka-topics --bootstrap-server kafka:9092 --list
              cub kafka-ready -b kafka:9092 1 60
              /opt/bitnami/kafka/bin/kafka-topics.sh --bootstrap-server kafka:9092 \\
                --create --topic t
              echo hello | kafka-console-producer.sh --broker-list kafka:9092 --topic t
              /bin/kafka-console-consumer --bootstrap-server kafka:9092 --topic t \\
                --from-beginning --max-messages 1 | grep -x hello`);
      await project.run('up', '--detach', 'init');
      const init = await project.container('init');
      await init.untilLog(/Retrying/);
      await project.run('up', '--wait', 'kafka');
      strictEqual(await init.exitCode(), 0, await init.logs());
    },
  },
];
