/** Splits comma-separated lists from settings, options and environment variables. */

/** Skips empty items. */
export const splitList = (text = ''): string[] =>
  text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');
