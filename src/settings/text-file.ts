/** Decodes a text file that was written in an editor or by a shell. */

/** Editors on Windows start a file with a byte order mark, and PowerShell's `>` writes UTF-16. */
export function decodeTextFile(bytes: Buffer): string {
  const isUtf16 = bytes[0] === 0xff && bytes[1] === 0xfe;
  return bytes.toString(isUtf16 ? 'utf16le' : 'utf8').replace(/^\ufeff/, '');
}
