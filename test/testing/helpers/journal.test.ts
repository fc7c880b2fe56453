import fc from 'fast-check';
import { MetadataImage } from '../../../src/metadata/image/image';
import { APIS } from '../../../src/protocol/apis';
import * as apisByName from '../../../src/protocol/apis/all';
import type { InFlightRequest } from '../../../src/server/connection/in-flight-request';
import { findErrors } from '../../../src/server/response-errors';
import type { Services } from '../../../src/server/services';
import { createEntry, Journal } from '../../../src/testing/traffic/journal';
import { valuesOf } from '../../support/message-values';

const services = { nodeId: 1, clock: { wallMs: () => 0 }, image: () => MetadataImage.empty };

test.each(APIS.filter(({ listeners }) => listeners.includes('broker')))(
  'an entry for $name has only strings as names, and finds the error of its response',
  (api) => {
    for (const apiVersion of api.servedVersions) {
      for (const body of fc.sample(valuesOf(api.request, apiVersion, { isFull: true }), 2)) {
        const request = { handler: { api }, body, apiVersion } as InFlightRequest;
        const { topics, groups, transactionalId } = createEntry(request, services as Services);
        const names = [...topics, ...groups, transactionalId ?? ''];
        expect(names.filter((name) => typeof name !== 'string')).toEqual([]);
        // The first versions of this response have no field for an error.
        if (api.name === 'DescribeLogDirs' && apiVersion < 3) continue;
        expect(findErrors(api, apiVersion, api.errorResponse(body, 7, apiVersion))?.code).toBe(7);
      }
    }
  },
);

test('a journal that has dropped too many different names still knows their APIs', () => {
  const journal = new Journal();
  const entry = {
    timestamp: 0,
    node: 1,
    api: 'Fetch',
    version: 4,
    topics: [],
    groups: [],
  } as const;
  for (let id = 0; id <= 10_000; id++) {
    journal.add({ ...entry, clientId: `${id}`, transactionalId: null, error: null, fault: null });
  }
  expect(journal.hasDropped({ clientId: '10000' })).toBe(true);
  expect(journal.hasDropped({ api: 'Produce' })).toBe(false);
});

test('the type ApiName has the names that the journal uses', () => {
  expect(Object.keys(apisByName).sort()).toEqual(APIS.map(({ name }) => name).sort());
});
