/** The subject of a certificate as Java prints it (RFC 2253): Kafka uses it as the user name. */

/** Attributes that have a short name in RFC 2253 §2.3. */
const SHORT_NAMES = new Set(['CN', 'L', 'ST', 'O', 'OU', 'C', 'STREET', 'DC', 'UID']);
/** DER tags of attributes that are an IA5String or PrintableString; others are a UTF8String. */
const STRING_TAGS: Readonly<Record<string, number>> = { emailAddress: 0x16, serialNumber: 0x13 };
const OBJECT_IDS: Readonly<Record<string, string>> = {
  emailAddress: '1.2.840.113549.1.9.1',
  serialNumber: '2.5.4.5',
  T: '2.5.4.12',
  title: '2.5.4.12',
  GN: '2.5.4.42',
  SN: '2.5.4.4',
};

/**
 * Converts `X509Certificate.subject`, which has one attribute per line (`CN=a`), to an RFC 2253
 * name with the attributes in reverse order. Attributes without a short name have their object id.
 * Node has no subject for a certificate with only alternative names.
 */
export function distinguishedName(subject = ''): string {
  return subject
    .split('\n')
    .filter((line) => line !== '')
    .map(relativeName)
    .reverse()
    .join(',');
}

function relativeName(line: string): string {
  // Node separates several attributes of one relative name by " + ".
  return line.split(' + ').map(attribute).join('+');
}

function attribute(text: string): string {
  const at = text.indexOf('=');
  const name = text.slice(0, at) === 'street' ? 'STREET' : text.slice(0, at);
  const value = unescaped(text.slice(at + 1));
  if (SHORT_NAMES.has(name)) return `${name}=${escaped(value)}`;
  const objectId = OBJECT_IDS[name] ?? name;
  return `${objectId}=#${derText(value, name).toString('hex')}`;
}

/** Removes Node's escapes, so that nothing is escaped twice. Control characters are in hex. */
const unescaped = (value: string): string =>
  value.replace(/\\([0-9A-F]{2}|.)/g, (_all, escaped: string) =>
    escaped.length === 2 ? String.fromCharCode(Number.parseInt(escaped, 16)) : escaped,
  );

function escaped(value: string): string {
  return value
    .replace(/[,=+<>#;"\\]/g, '\\$&')
    .replace(/^ /, '\\$&')
    .replace(/ $/, '\\ ');
}

function derText(value: string, name: string): Buffer {
  const bytes = Buffer.from(value, 'utf8');
  const length = bytes.length < 128 ? [bytes.length] : [0x81, bytes.length];
  return Buffer.concat([Buffer.from([STRING_TAGS[name] ?? 0x0c, ...length]), bytes]);
}
