/** Runs examples/quarkus with the jar of release/. */
import { doesNotMatch, match } from 'node:assert';
import { BATCH, passed, WITH_NODE } from './java';
import { OTHER_SETUPS, useBuiltJar } from './spring';
import { inProject, needs, part } from './support';

export const parts = [
  part(needs('mvn'), {
    name: 'the example for Quarkus passes, and does not look for Docker',
    isLong: true,
    matrix: OTHER_SETUPS,
    run: () =>
      inProject('examples/quarkus', async ({ dir, runOrThrow }) => {
        await useBuiltJar(dir);
        const { stdout } = await runOrThrow('mvn', [...BATCH, 'test'], { env: WITH_NODE });
        match(stdout, passed('2'));
        doesNotMatch(stdout, /docker|testcontainers/i);
      }),
  }),
];
