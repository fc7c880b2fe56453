/**
 * Defines the symbols that `await using` needs. Jest provides them in its environment for Node, but
 * not in jsdom and happy-dom, and Node 20 has them only in its main realm.
 */
for (const name of ['dispose', 'asyncDispose']) {
  if (!(name in Symbol)) Object.defineProperty(Symbol, name, { value: Symbol(`Symbol.${name}`) });
}
