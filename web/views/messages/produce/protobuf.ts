/**
 * Finds the messages of a Protobuf schema, so that the produce form can offer them. The registry
 * has already validated the schema, so following its braces is enough.
 *
 * In Confluent's wire format, a record names its message by a path of indexes. For example, [1, 0]
 * is the first message that is nested in the second message of the file.
 */

export interface ProtobufMessage {
  /** The full name, including the package and any outer messages. */
  readonly name: string;
  readonly path: readonly number[];
}

/** The file or a message, while the scan is inside it. */
interface Scope {
  /** The prefix for nested names: the package, or the full name of the message. */
  name: string;
  readonly path: readonly number[];
  /** How many messages the scan has found directly inside this scope. */
  messageCount: number;
}

const COMMENT = /\/\/.*|\/\*[\s\S]*?\*\//;
const STRING_LITERAL = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'/;
const WORD_OR_SYMBOL = /[\w.]+|\S/;
/** Comments and strings are single tokens, so that the braces in them do not count. */
const TOKEN = new RegExp(
  `${COMMENT.source}|${STRING_LITERAL.source}|${WORD_OR_SYMBOL.source}`,
  'g',
);

/** Each byte of a varint holds seven bits, and its top bit says that another byte follows. */
const VARINT_BASE = 0x80;

/** Lists all messages of a schema, including nested ones, in the order of their declarations. */
export function listMessages(schema: string): ProtobufMessage[] {
  const tokens = tokenize(schema);
  const messages: ProtobufMessage[] = [];
  const fileScope: Scope = { name: '', path: [], messageCount: 0 };
  const openScopes: Scope[] = [];

  for (const [index, token] of tokens.entries()) {
    const scope = openScopes.at(-1) ?? fileScope;
    // A message starts with three tokens: `message`, its name, and `{`.
    const opensMessage = token === '{' && tokens[index - 2] === 'message';
    if (token === 'package' && openScopes.length === 0) {
      fileScope.name = tokens[index + 1] ?? '';
    } else if (opensMessage) {
      const name = [scope.name, tokens[index - 1]].filter(Boolean).join('.');
      const path = [...scope.path, scope.messageCount];
      scope.messageCount += 1;
      messages.push({ name, path });
      openScopes.push({ name, path, messageCount: 0 });
    } else if (token === '{') {
      // Other blocks, such as enums and options, stay in the scope around them.
      openScopes.push(scope);
    } else if (token === '}') {
      openScopes.pop();
    }
  }
  return messages;
}

/**
 * Reads the path at the start of `bytes`: its length and then each index, as zigzag varints. It
 * assumes that none is negative, because it is for records that the server has already decoded.
 */
export function readMessagePath(bytes: Uint8Array): number[] {
  let position = 0;
  const readVarint = () => {
    let zigzag = 0;
    for (let weight = 1; ; weight *= VARINT_BASE) {
      // The end of truncated input also ends the number.
      const byte = bytes[position] ?? 0;
      position += 1;
      zigzag += (byte % VARINT_BASE) * weight;
      // Zigzag encoding doubles non-negative numbers.
      if (byte < VARINT_BASE) return zigzag / 2;
    }
  };

  // The limit keeps a hostile length from allocating a huge array.
  const length = Math.min(readVarint(), bytes.length);
  // A length of 0 is shorthand for the first message.
  return length === 0 ? [0] : Array.from({ length }, readVarint);
}

function tokenize(schema: string): string[] {
  const tokens = schema.match(TOKEN) ?? [];
  return tokens.filter((token) => !token.startsWith('//') && !token.startsWith('/*'));
}
