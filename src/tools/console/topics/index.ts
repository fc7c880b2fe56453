/** The endpoints of the Topics view. */
import { changeSetting, create, empty, grow, remove } from './actions';
import { topicDetail, topicSettings } from './detail';
import { topicList } from './list';
import { topicReaders } from './readers';

const READS = [topicList, topicDetail, topicSettings, topicReaders];
export const TOPICS = [...READS, create, grow, changeSetting, empty, remove];
