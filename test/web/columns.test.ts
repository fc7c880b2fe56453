import { type Field, MAX_COLUMNS } from '../../src/base/record-filter';

test('adding a column that a full list already has drops no other column', () => {
  const otherColumns = Array.from({ length: MAX_COLUMNS - 1 }, (_, index) => `value.f${index}`);
  const columns = [...otherColumns, 'key'].join('\n');
  const setParams = jest.fn();
  // The router needs a browser, and an import would also need the types of the DOM.
  jest.doMock('../../web/lib/route', () => ({ getParam: () => columns, setParams }));
  const { addColumn } = jest.requireActual<{ addColumn(field: Field): void }>(
    '../../web/views/messages/query',
  );

  addColumn({ source: 'key', path: [] });

  expect(setParams).toHaveBeenCalledWith({ columns });
});
