/** A sample of the schemas that `npm run fuzz` sends. */
import { HOSTILE_SCHEMAS } from '../../support/hostile-schemas';
import { SchemaTarget } from '../../support/schema-target';
import { sampleVariants } from '../../support/variants';

let target: SchemaTarget;
beforeAll(async () => {
  target = await SchemaTarget.start();
});
afterAll(() => target.end());

test.each(
  sampleVariants(
    [
      'JSON Schema: 600,000 empty branches',
      'JSON Schema: a pattern with nested lookaheads',
      'Avro: an array of records without bytes',
      'Protobuf: a descriptor with 700,000 empty messages',
    ],
    2,
  ),
)('a broker stays within its memory and keeps working after %s', async (name) => {
  const schemas = HOSTILE_SCHEMAS.filter((schema) => schema.name === name);
  expect(await Promise.all(schemas.map((schema) => target.problemsOf(schema)))).toEqual([[]]);
});
