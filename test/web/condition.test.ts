import { formatDraft } from '../../web/views/messages/filters/condition';

test.each(['timestamp', ' timestamp '])('a local time for the field "%s" becomes UTC', (field) => {
  const utcTime = new Date(2026, 0, 31, 14, 5).toISOString();
  const condition = formatDraft({ field, operator: '>', operand: '2026-01-31 14:05' });
  expect(condition).toBe(`timestamp > ${utcTime}`);
});
