/** The endpoints of the Groups view. */
import { remove, reset, resetPreview } from './actions';
import { groupDetail } from './detail';
import { groupList } from './list';

export const GROUPS = [groupList, groupDetail, resetPreview, reset, remove];
