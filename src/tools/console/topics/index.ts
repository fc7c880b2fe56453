/** The endpoints of the Topics view. */
import {
  partitionIncrease,
  recordDeletion,
  settingChange,
  topicCreation,
  topicDeletion,
} from './actions';
import { topicDetail, topicSettings } from './detail';
import { topicList } from './list';
import { topicReaders } from './readers';

export const TOPIC_ENDPOINTS = [
  topicList,
  topicDetail,
  topicSettings,
  topicReaders,
  topicCreation,
  partitionIncrease,
  settingChange,
  recordDeletion,
  topicDeletion,
];
