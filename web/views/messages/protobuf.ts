/** Finds the messages in a Protobuf schema, so that the form can offer them. */

const TOKEN = /\/\/.*|\/\*[\s\S]*?\*\/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[\w.]+|\S/g;

/** Each has its full name, and the indexes with which a record names it. */
export function messagesOf(schema: string): { name: string; path: number[] }[] {
  const tokens = (schema.match(TOKEN) ?? []).filter((token) => !/^\/[/*]/.test(token));
  const messages = [];
  const file = { name: '', path: [] as number[], children: 0 };
  const open = [file];
  for (const [at, token] of tokens.entries()) {
    const parent = open.at(-1) ?? file;
    if (token === 'package' && open.length === 1) file.name = tokens[at + 1] ?? '';
    if (token === '}') open.pop();
    if (token !== '{') continue;
    if (tokens[at - 2] !== 'message') open.push(parent);
    else {
      const name = [parent.name, tokens[at - 1]].filter(Boolean).join('.');
      const path = [...parent.path, parent.children++];
      messages.push({ name, path });
      open.push({ name, path, children: 0 });
    }
  }
  return messages;
}

/** Reads the indexes at the start of a payload: their count and each one, as zigzag varints. */
export function pathIn(payload: Uint8Array): number[] {
  let at = 0;
  const next = () => {
    let value = 0;
    for (let factor = 1, byte = 0x80; byte >= 0x80; factor *= 0x80) {
      byte = payload[at++] ?? 0;
      value += (byte & 0x7f) * factor;
    }
    return value / 2;
  };
  const length = Math.min(next(), payload.length);
  return length === 0 ? [0] : Array.from({ length }, next);
}
