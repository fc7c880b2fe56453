/**
 * The APIs of the share coordinator, which stores the states of records (KIP-932).
 * Every broker loads this file, so it only declares them. Their code loads on the first request.
 */

import { DeleteShareGroupState } from '../../../protocol/apis/delete-share-group-state';
import { InitializeShareGroupState } from '../../../protocol/apis/initialize-share-group-state';
import { ReadShareGroupState } from '../../../protocol/apis/read-share-group-state';
import { ReadShareGroupStateSummary } from '../../../protocol/apis/read-share-group-state-summary';
import { WriteShareGroupState } from '../../../protocol/apis/write-share-group-state';
import type { Operation } from '../../../share/coordinator/coordinator';
import { type AnyHandler, serve } from '../../handler';
import type { Services } from '../../services';
import type * as State from './state';

const requires = { cluster: 'clusterAction' } as const;

const handlerOf =
  <Name extends Operation>(operation: Name) =>
  (request: State.StateRequest<Name>, _context: unknown, services: Services) => {
    const { handleStateRequest }: typeof State = require('./state');
    return handleStateRequest(operation, request, services);
  };

export const shareStateApis: readonly AnyHandler[] = [
  serve({ api: InitializeShareGroupState, requires, handle: handlerOf('initialize') }),
  serve({ api: ReadShareGroupState, requires, handle: handlerOf('read') }),
  serve({ api: WriteShareGroupState, requires, handle: handlerOf('write') }),
  serve({ api: DeleteShareGroupState, requires, handle: handlerOf('delete') }),
  serve({ api: ReadShareGroupStateSummary, requires, handle: handlerOf('readSummary') }),
];
