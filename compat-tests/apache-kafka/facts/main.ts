/** `npm run facts` updates the files in `test/protocol/facts/`. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FACTS_DIR } from '../../../test/support/kafka-facts';
import { generateFacts, prepareGenerator } from './generate';

async function main(): Promise<void> {
  const reason = await prepareGenerator();
  if (reason !== undefined) {
    process.stderr.write(`Cannot read the jars of Apache Kafka: ${reason}\n`);
    process.exitCode = 1;
    return;
  }
  for (const [name, content] of await generateFacts()) {
    writeFileSync(join(FACTS_DIR, name), content);
  }
  process.stdout.write('Updated the facts. To compare ottla: npx jest test/protocol/facts\n');
}

void main();
