import fc from 'fast-check';
import { MetadataImage } from '../../../src/metadata/image/image';
import { APIS } from '../../../src/protocol/apis';
import type { InFlightRequest } from '../../../src/server/connection/in-flight-request';
import type { Services } from '../../../src/server/services';
import { firstErrorCode, newEntry } from '../../../src/testing/traffic/journal';
import { valuesOf } from '../../support/message-values';

const services = { nodeId: 1, clock: { wallMs: () => 0 }, image: () => MetadataImage.empty };

test.each(APIS.filter(({ listeners }) => listeners.includes('broker')))(
  'an entry for $name has only strings as names, and finds the error of its response',
  (api) => {
    for (const apiVersion of api.servedVersions) {
      for (const body of fc.sample(valuesOf(api.request, apiVersion, { isFull: true }), 2)) {
        const request = { handler: { api }, body, apiVersion } as InFlightRequest;
        const { topics, groups, transactionalId } = newEntry(request, services as Services);
        const names = [...topics, ...groups, transactionalId ?? ''];
        expect(names.filter((name) => typeof name !== 'string')).toEqual([]);
        expect(firstErrorCode(api.errorResponse(body, 7, apiVersion))).toBe(7);
      }
    }
  },
);
