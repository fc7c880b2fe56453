/**
 * Checks and resolves the URIs in a JSON Schema as `java.net.URI` does (RFC 2396), because
 * Confluent's registry uses that class. JavaScript's `URL` would repair what Java rejects.
 */
import { invariant } from '../../../../base/invariant';
import { checkNameLength } from '../format';

/** Messages quote at most this many characters of a URI. */
export const MAX_QUOTED_URI_LENGTH = 200;

/** Splits any string into the five components of a URI. See appendix B of the RFC. */
const COMPONENTS = /^([^:/?#]*:)?(\/\/[^/?#]*)?([^?#]*)(\?[^#]*)?(#.*)?$/s;
/** Matches a character that must be escaped, or a `%` without two hex digits. */
const ILLEGAL_CHARACTER = /[\p{Cc}\p{Z}"<>\\^`{|}]|%(?![\da-f]{2})/iu;
const VALID_SCHEME = /^[a-z][a-z\d+.-]*:$/i;
/** Matches the end of an authority such as `//[::1]:80`. */
const IPV6_HOST_AND_PORT = /(?<=[/@])\[[\da-f:.]+\](:\d*)?$/i;
const SQUARE_BRACKET = /[[\]]/;

/** Each component includes its delimiter, as in `http:` or `#a`, and is empty if it is absent. */
interface UriComponents {
  readonly scheme: string;
  readonly authority: string;
  readonly path: string;
  readonly query: string;
  readonly fragment: string;
}

/** Whether Java accepts the text as an absolute or relative URI. */
export function isUri(text: string): boolean {
  const components = splitUri(text);
  const { scheme, authority, path, query, fragment } = components;
  const hasSecondHash = fragment.includes('#', 1);
  if (ILLEGAL_CHARACTER.test(text) || hasSecondHash) return false;
  if (scheme !== '' && !VALID_SCHEME.test(scheme)) return false;
  if (isOpaque(components)) return path + query !== '';
  if (authority === '//' && path + query + fragment === '') return false;
  return !SQUARE_BRACKET.test(authority.replace(IPV6_HOST_AND_PORT, '') + path);
}

/** Returns the error message for a string that `isUri` rejects. */
export function describeInvalidUri(
  role: 'id' | 'anchor' | '$ref' | 'name of the reference',
  text: string,
): string {
  const quoted = JSON.stringify(text.slice(0, MAX_QUOTED_URI_LENGTH));
  return `The ${role} ${quoted} is not a valid URI. Escape characters such as a space or < with %.`;
}

/**
 * Resolves `uri` against `baseUri`, even if one of them is invalid. An empty base leaves `uri` as
 * it is. Throws a SchemaError if a merged path is too long.
 */
export function resolveUri(uri: string, baseUri: string): string {
  const relative = splitUri(uri);
  const base = splitUri(baseUri);
  if (baseUri === '' || relative.scheme !== '' || isOpaque(base)) return uri;
  if (relative.authority !== '') return base.scheme + uri;

  const origin = base.scheme + base.authority;
  if (uri.startsWith('#')) return origin + base.path + base.query + uri;
  if (uri.startsWith('/')) return origin + uri;

  let directory = base.path.slice(0, base.path.lastIndexOf('/') + 1);
  if (directory === '' && origin !== '') directory = '/';
  const path = normalizePath(directory + relative.path);
  return checkNameLength(origin + path) + relative.query + relative.fragment;
}

/**
 * Splits a URI at `#`. The fragment does not include that character, and is empty without it. A
 * second `#`, which `isUri` rejects, ends the fragment.
 */
export function splitFragment(uri: string): { resource: string; fragment: string } {
  const [resource = '', fragment = ''] = uri.split('#');
  return { resource, fragment };
}

function splitUri(uri: string): UriComponents {
  const match = COMPONENTS.exec(uri);
  invariant(match !== null, 'every string splits into the components of a URI');
  const [, scheme = '', authority = '', path = '', query = '', fragment = ''] = match;
  return { scheme, authority, path, query, fragment };
}

/** An opaque URI, such as `urn:order`, has no hierarchy to resolve another URI against. */
function isOpaque({ scheme, authority, path }: UriComponents): boolean {
  return scheme !== '' && authority === '' && !path.startsWith('/');
}

/** Removes `.`, `..` and repeated slashes. Like Java, it keeps a `..` that cannot go up. */
function normalizePath(path: string): string {
  const segments: string[] = [];
  let needsTrailingSlash = false;
  for (const segment of path.split(/\/+/)) {
    const previous = segments.at(-1);
    const canGoUp = previous !== undefined && previous !== '' && previous !== '..';
    const goesUp = segment === '..' && canGoUp;
    if (goesUp) segments.pop();
    else if (segment !== '.') segments.push(segment);
    needsTrailingSlash = goesUp || segment === '.';
  }
  if (needsTrailingSlash) segments.push('');
  return segments.join('/');
}
