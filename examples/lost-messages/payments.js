/** A stub of a payment provider. Like a real one, it ignores a key that it has seen before. */
exports.Payments = class {
  charged = [];
  #keys = new Set();

  async charge({ cents, idempotencyKey }) {
    if (this.#keys.has(idempotencyKey)) return;
    if (idempotencyKey !== undefined) this.#keys.add(idempotencyKey);
    this.charged.push(cents);
  }
};
