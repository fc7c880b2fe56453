/** Runs the recipes for Docker from the guides. */
import { equal, match } from 'node:assert';
import { findCodeBlocks } from '../../support/code-blocks';
import { checkRecipe, readRecipe } from '../install/ci-guide';
import { type ImageCase, missingCompose } from './support/docker';

/** A release changes the registry and the tag in the guides. */
const IMAGE_NAME = /\S+\/ottla(:[\w.-]+)?/g;

export const cases: readonly ImageCase[] = [
  {
    name: "the CI guide's script keeps the log and the exit code, and removes its container",
    async run(docker) {
      const recipe = await readRecipe('docker run');
      const script = recipe.replace(IMAGE_NAME, `--label=${docker.label} ${docker.image}`);
      await checkRecipe(script, (...args) => docker.onHost(...args));
      equal(await docker.run('ps', '--all', '--quiet', `--filter=label=${docker.label}`), '');
    },
  },
  {
    name: "the container guide's compose file for a cluster starts three brokers",
    isLong: true,
    missing: missingCompose,
    async run(docker) {
      const [file] = findCodeBlocks('docs/guides/containers.md', 'QUORUM_VOTERS');
      const project = docker.compose(file.replace(IMAGE_NAME, docker.image));
      await project.run('up', '--wait');
      const broker = await project.container('kafka-2');
      const create = 'kafka-topics --bootstrap-server kafka-1:9092 --create --topic orders';
      match(await broker.sh(`${create} --replication-factor 3`), /Created topic orders/);
    },
  },
];
