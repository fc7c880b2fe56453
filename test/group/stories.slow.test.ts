import { join } from 'node:path';
import { ConsumerStory } from '../support/consumer-story';
import { GroupStory } from '../support/group-story';
import { runStories } from '../support/stories';

describe('groups', () => {
  runStories(join(__dirname, '../stories/groups'), () => new GroupStory().runInput);
});

describe('consumer groups', () => {
  runStories(join(__dirname, '../stories/consumer-groups'), () => new ConsumerStory().runInput);
});
