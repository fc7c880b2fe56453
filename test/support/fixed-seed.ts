/** Property tests use the same random values in every run. Use `FC_SEED=N npx jest …` for others. */

// Most files have no property tests, so the library is loaded only when a file imports it.
jest.doMock('fast-check', () => {
  const library = jest.requireActual<typeof import('fast-check')>('fast-check');
  library.configureGlobal({ seed: Number(process.env.FC_SEED ?? 4400) });
  return library;
});
