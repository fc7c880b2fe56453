/** The link that opens the console. */

/** Browsers do not send the fragment, so the token appears in no log of a proxy. */
export const consoleLink = (url: string, token: string): string =>
  `${url}/#token=${encodeURIComponent(token)}`;

export const tokenIn = (link: string): string => decodeURIComponent(link.split('#token=')[1] ?? '');
