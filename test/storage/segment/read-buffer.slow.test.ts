import fc from 'fast-check';
import { memoryDisk } from '../../../src/platform/disk/memory-disk';
import { OpenFiles } from '../../../src/storage/files/open-files';
import { DataFile } from '../../../src/storage/segment/data-file';
import { ReadBuffer } from '../../../src/storage/segment/read-buffer';

const step = fc.record({
  action: fc.constantFrom('append', 'append', 'truncate', 'fill', 'read', 'read'),
  isFirstFile: fc.boolean(),
  position: fc.nat(40_000),
  length: fc.nat(6000),
});

test('the buffer returns what the file contains, while files grow and are truncated', () => {
  fc.assert(
    fc.property(fc.array(step, { minLength: 60 }), (steps) => {
      const openFiles = new OpenFiles(memoryDisk(), 2);
      const [first, second] = [DataFile.create('/a', openFiles), DataFile.create('/b', openFiles)];
      const buffer = new ReadBuffer();
      for (const [index, { action, isFirstFile, position, length }] of steps.entries()) {
        const file = isFirstFile ? first : second;
        const at = position % (file.size + 1);
        if (action === 'append') void file.append(Buffer.alloc(length, `step ${index}`));
        else if (action === 'truncate') file.truncate(at);
        else if (action === 'fill') buffer.fill(file, at, file.size);
        else {
          const [buffered, direct] = [Buffer.alloc(length), Buffer.alloc(length)];
          expect(buffer.read(file, buffered, 0, length, at)).toBe(
            file.readAt(direct, 0, length, at),
          );
          expect(buffered.equals(direct)).toBe(true);
        }
      }
    }),
  );
});
