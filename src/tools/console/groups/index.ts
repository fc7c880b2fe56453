/** The endpoints of the Groups view. */
import { groupDeletion, offsetReset, resetPreview } from './actions';
import { groupDetail } from './detail';
import { groupList } from './list';

export const GROUP_ENDPOINTS = [groupList, groupDetail, resetPreview, offsetReset, groupDeletion];
