import { join } from 'node:path';
import { runStories } from '../support/stories';
import { TransactionStory } from '../support/transaction-story';

describe('transactions', () => {
  runStories(join(__dirname, '../stories/transactions'), () => new TransactionStory().runInput);
});
