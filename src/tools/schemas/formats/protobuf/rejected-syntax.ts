/**
 * The syntax of .proto files that Confluent's registry rejects. It parses with Square's Wire, which
 * rejects some files that protoc accepts. ottla reads such files too, because descriptors and
 * stored schemas need that, but it does not register them.
 */

export interface RejectedSyntax {
  /** What Confluent's parser does not accept. */
  readonly construct: string;
  /** A sentence that tells the author what to do. */
  readonly fix: string;
}

/** Each construct that the parser reports. */
export const REJECTED = {
  byteOrderMark: {
    construct: 'a byte order mark',
    fix: 'Save the file as UTF-8 without one.',
  },
  trailingComment: {
    construct: 'anything after a /* comment */ on this line, even the CR of a CRLF',
    fix: 'Use // for the comment.',
  },
  emptyComment: {
    construct: 'an empty comment at the end of the file',
    fix: 'Add a line break.',
  },
  gapInName: {
    construct: 'white space or a comment inside a name',
    fix: 'Remove it.',
  },
  gapInNumber: {
    construct: 'white space or a comment after a minus sign',
    fix: 'Remove it.',
  },
  plusInExponent: {
    construct: 'a plus sign in an exponent',
    fix: 'Remove it.',
  },
  hexNumber: {
    construct: 'a hexadecimal number here',
    fix: 'Use a decimal one.',
  },
  extensionAfterField: {
    construct: 'an extension after a field in the name of an option',
    fix: 'Set it in { braces }.',
  },
  angleBrackets: {
    construct: 'angle brackets in an option',
    fix: 'Use braces.',
  },
  listWithoutColon: {
    construct: 'a list directly after its name',
    fix: 'Add a colon.',
  },
  typeUrl: {
    construct: 'a type URL in an option',
    fix: 'Set type_url and value instead.',
  },
  emptyStatement: {
    construct: 'an extra semicolon in a oneof',
    fix: 'Remove it.',
  },
  complexGroup: {
    construct: 'a group with anything but plain fields',
    fix: 'Use a message.',
  },
  quotedDefault: {
    construct: 'a default that is not a single word, except for a string',
    fix: 'Remove the default.',
  },
  scalarArgument: {
    construct: 'a scalar type in an rpc',
    fix: 'Use a message.',
  },
  keywordAsType: {
    construct: 'map and group as names of types',
    fix: 'Use the full name of the type.',
  },
  duplicateService: {
    construct: 'a second service with the same name',
    fix: 'Rename it.',
  },
} satisfies Record<string, RejectedSyntax>;

/** Describes a white space character other than a space, a tab or a line break. */
export function describeRejectedSpace(character: string): RejectedSyntax {
  if (character === '\ufeff') return REJECTED.byteOrderMark;
  const code = character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
  return { construct: `the character U+${code}`, fix: 'Replace it with a space.' };
}

/** Returns the error message. `location` is like `line 3, column 7`. */
export function formatRejection({ construct, fix }: RejectedSyntax, location: string): string {
  return `At ${location}, Confluent's parser does not accept ${construct}. ${fix}`;
}
