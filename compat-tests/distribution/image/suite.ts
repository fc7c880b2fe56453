/** Builds the Dockerfile and tests the image with a real engine. See README.md. */
import { type OwnBrokersSuite, variants } from '../../support/suite';
import { cases as addresses } from './addresses';
import { cases as basics } from './basics';
import { cases as clusters } from './clusters';
import { cases as guides } from './guides';
import { cases as hostBroker } from './host-broker';
import { cases as redpanda } from './redpanda';
import { cases as registry } from './registry';
import { cases as scripts } from './scripts';
import { buildImage, provideBase } from './support/build';
import { Docker, type ImageCase } from './support/docker';
import { type Engine, findEngine } from './support/engine';
import { cases as testcontainers } from './testcontainers';
import { cases as usedVolumes } from './used-volumes';
import { cases as vendors } from './vendors';
import { cases as volumes } from './volumes';

/** The first case is short, and a sample has one of the others. */
const firstAndVariants = (matrix: string, cases: readonly ImageCase[]): ImageCase[] => [
  ...cases.slice(0, 1),
  ...variants(matrix, cases.slice(1)),
];

const CASES: readonly ImageCase[] = [
  // One line for each file.
  ...addresses,
  ...basics,
  ...hostBroker,
  ...scripts,
  ...guides,
  ...redpanda,
  ...registry,
  ...firstAndVariants('clusters', clusters),
  ...firstAndVariants('used volumes', usedVolumes),
  ...firstAndVariants('vendors', vendors),
  ...volumes,
  ...testcontainers,
];

const { OTTLA_IMAGE: givenImage } = process.env;
let engine: Engine | undefined;
let buildOptions: readonly string[] = [];
let prepared: Promise<string | undefined> | undefined;
let built: Promise<string> | undefined;

/** There is a suite for each case, because each may need other tools. */
export const suites: readonly OwnBrokersSuite[] = CASES.map((one) => ({
  name: 'image',
  broker: 'own',
  missing: async () => {
    prepared ??= prepare();
    return (await prepared) ?? one.missing?.();
  },
  cases: [{ ...one, run: () => runCase(one) }],
  end,
}));

/** Returns what the machine lacks. The build is not part of this: if it fails, the cases fail. */
async function prepare(): Promise<string | undefined> {
  let lack = 'no Docker engine responds';
  try {
    engine = await findEngine();
    lack = 'the base image cannot be pulled';
    if (givenImage === undefined) buildOptions = await provideBase(engine);
    return undefined;
  } catch (error) {
    return `${lack}: ${error instanceof Error ? error.message : error}`;
  }
}

async function end(): Promise<void> {
  const running = engine;
  engine = undefined;
  await running?.stop();
}

async function build(ready: Engine): Promise<string> {
  const image = givenImage ?? (await buildImage(ready, buildOptions));
  await ready.endOfBuilds();
  return image;
}

async function runCase(one: ImageCase): Promise<void> {
  if (engine === undefined) throw new Error('the runner has not called `missing`');
  built ??= build(engine);
  const docker = new Docker(engine, await built);
  try {
    await one.run(docker);
  } catch (error) {
    const message = error instanceof Error ? error.message : error;
    throw new Error(`${message}\n${await docker.lastLogs()}`);
  } finally {
    await docker.end();
  }
}
