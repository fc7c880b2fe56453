/** Fails if the committed facts about Apache Kafka differ from its jars. */
import { deepStrictEqual, ok } from 'node:assert';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FACTS_DIR } from '../../../test/support/kafka-facts';
import type { OwnBrokersSuite } from '../../support/suite';
import { generateFacts, prepareGenerator } from './generate';

async function compareFiles(): Promise<void> {
  const contents = await generateFacts();
  const names = [...contents.keys()].sort();
  deepStrictEqual(readdirSync(FACTS_DIR).sort(), names);
  const outdatedNames = names.filter(
    (name) => readFileSync(join(FACTS_DIR, name), 'utf8') !== contents.get(name),
  );
  ok(outdatedNames.length === 0, `Run \`npm run facts\` to update ${outdatedNames.join(', ')}.`);
}

export const suite: OwnBrokersSuite = {
  name: 'facts',
  broker: 'own',
  missing: prepareGenerator,
  cases: [{ name: 'test/protocol/facts/ is what `npm run facts` writes', run: compareFiles }],
};
