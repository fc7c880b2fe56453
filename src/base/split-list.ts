/** Splits the lists that people write in settings, options and variables. */

/** The items of a list with commas, without empty ones. */
export const splitList = (text = ''): string[] =>
  text
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');
