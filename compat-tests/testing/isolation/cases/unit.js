test('a sum', () => expect(1 + 1).toBe(2));
describe('a suite', () => test('a product', () => expect(2 * 2).toBe(4)));
