import { join } from 'node:path';
import { ConsumerStory } from '../support/consumer-story';
import { GroupStory } from '../support/group-story';
import { runStories } from '../support/stories';
import { StreamsStory } from '../support/streams-story';

describe('groups', () => {
  runStories(join(__dirname, '../stories/groups'), () => new GroupStory().runInput);
});

describe('consumer groups', () => {
  runStories(join(__dirname, '../stories/consumer-groups'), () => new ConsumerStory().runInput);
});

describe('streams groups', () => {
  runStories(join(__dirname, '../stories/streams-groups'), () => new StreamsStory().runInput);
});
