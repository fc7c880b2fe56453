/** The endpoints of the view Groups. */
import { remove, reset, resetPreview } from './changes';
import { groupDetail } from './detail';
import { groupList } from './list';

export const GROUPS = [groupList, groupDetail, resetPreview, reset, remove];
