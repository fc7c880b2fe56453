/** URIs as `java.net.URI` treats them (RFC 2396). `URL` would repair what Java rejects. */
import { checkNameLength } from '../format';

const PARTS = /^([^:/?#]*:)?(\/\/[^/?#]*)?([^?#]*)(\?[^#]*)?(#.*)?$/s;
const ILLEGAL = /[\p{Cc}\p{Z}"<>\\^`{|}]|%(?![\da-f]{2})/iu;

function partsOf(uri: string) {
  const [, scheme = '', authority = '', path = '', query = '', fragment = ''] =
    PARTS.exec(uri) ?? [];
  const isOpaque = scheme !== '' && authority === '' && !path.startsWith('/');
  return { scheme, authority, path, query, fragment, isOpaque };
}

export function isUri(uri: string): boolean {
  const { scheme, authority, path, query, fragment, isOpaque } = partsOf(uri);
  if (ILLEGAL.test(uri) || fragment.includes('#', 1)) return false;
  if (scheme !== '' && !/^[a-z][a-z\d+.-]*:$/i.test(scheme)) return false;
  if (isOpaque) return path + query !== '';
  if (authority === '//' && path + query + fragment === '') return false;
  return !/[[\]]/.test(authority.replace(/(?<=[/@])\[[\da-f:.]+\](:\d*)?$/i, '') + path);
}

/** The error message for a `uri` that `isUri` rejects. It starts with `what`. */
export const notUri = (what: string, uri: string): string =>
  `${what} ${JSON.stringify(uri.slice(0, 200))} is not a valid URI. ` +
  'Escape characters such as a space or < with %.';

/** Also takes what is not a valid URI. An empty `base` leaves `uri` as it is. */
export function resolved(uri: string, base: string): string {
  const [child, parent] = [partsOf(uri), partsOf(base)];
  if (base === '' || child.scheme !== '' || parent.isOpaque) return uri;
  if (child.authority !== '') return parent.scheme + uri;
  const start = parent.scheme + parent.authority;
  if (uri.startsWith('#')) return start + parent.path + parent.query + uri;
  if (uri.startsWith('/')) return start + uri;
  const directory = parent.path.slice(0, parent.path.lastIndexOf('/') + 1) || (start && '/');
  return (
    checkNameLength(start + withoutDots(directory + child.path)) + child.query + child.fragment
  );
}

function withoutDots(path: string): string {
  const kept: string[] = [];
  for (const step of path.split('/')) {
    if (step === '..' && kept.length > 0 && !['..', ''].includes(kept.at(-1) ?? '')) kept.pop();
    else if (step !== '.') kept.push(step);
  }
  return kept.join('/');
}
