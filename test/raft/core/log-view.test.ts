import { createLogView } from './driver';
import { endAt } from './messages';

describe('the view of a log', () => {
  /** Epoch 2 ends at 5, where the log starts. Epoch 4 ends at 8, and epoch 6 at 10. */
  const createView = () =>
    createLogView({
      startOffset: 5,
      endOffset: 10,
      epochs: [
        { epoch: 4, startOffset: 5 },
        { epoch: 6, startOffset: 8 },
      ],
      snapshots: [endAt(7, 4), endAt(5, 2)],
    });
  const VALID = { kind: 'valid' };
  const SNAPSHOT = { kind: 'snapshot', id: endAt(7, 4) };
  const divergingAt = (offset: number, epoch: number) => ({
    kind: 'diverging',
    at: endAt(offset, epoch),
  });

  test.each([
    [0, 0, SNAPSHOT],
    [4, 2, SNAPSHOT],
    [5, 2, VALID],
    [5, 4, SNAPSHOT],
    [6, 1, SNAPSHOT],
    [6, 3, divergingAt(5, 2)],
    [8, 4, VALID],
    [9, 4, divergingAt(8, 4)],
    [7, 5, divergingAt(8, 4)],
    [10, 6, VALID],
    [11, 6, divergingAt(10, 6)],
    [9, 7, divergingAt(10, 6)],
  ])('judges a replica that ends at %d in epoch %d as %j', (offset, epoch, validity) => {
    expect(createView().validate(offset, epoch)).toEqual(validity);
  });

  test.each([
    [4, 7, 7],
    [4, 9, 8],
    [5, 7, 8],
    [6, 9, 9],
    [7, 9, 10],
  ])('whose leader ends epoch %d at %d is truncated to %d', (epoch, offset, truncationOffset) => {
    expect(createView().truncationOffset(endAt(offset, epoch))).toBe(truncationOffset);
  });

  test.each([
    [11, endAt(10, 6)],
    [9, endAt(9, 6)],
    [8, endAt(8, 4)],
  ])('that is truncated to %d ends at %j', (offset, end) => {
    const view = createView();
    view.truncateTo(offset);
    expect(view.end).toEqual(end);
  });

  test('that is truncated to nothing starts its epochs anew', () => {
    const view = createLogView();
    view.truncateTo(0);
    expect(view.endOffsetFor(3)).toEqual(endAt(0, 0));
    view.append(0, 1, 1);
    view.append(2, 2, 1);
    expect(view.epochs).toEqual([{ epoch: 1, startOffset: 0 }]);
  });

  test.each([
    [
      endAt(7, 4),
      [
        { epoch: 4, startOffset: 7 },
        { epoch: 6, startOffset: 8 },
      ],
    ],
    [endAt(8, 4), [{ epoch: 6, startOffset: 8 }]],
    [endAt(9, 6), [{ epoch: 6, startOffset: 9 }]],
    [endAt(10, 6), []],
  ])('that is deleted before %j keeps the epochs %j', (id, epochs) => {
    const view = createView();
    view.addSnapshot(id);
    view.deleteBefore(id);
    expect(view).toMatchObject({
      startOffset: id.offset,
      end: endAt(10, 6),
      epochs,
      snapshots: [id],
    });
  });

  test('keeps its snapshots in order, until one replaces everything', () => {
    const view = createView();
    view.addSnapshot(endAt(6, 4));
    expect(view.snapshots.map(({ offset }) => offset)).toEqual([5, 6, 7]);
    const id = endAt(20, 7);
    view.startAtSnapshot(id);
    expect(view).toMatchObject({ startOffset: 20, end: id, epochs: [], snapshots: [id] });
  });
});
