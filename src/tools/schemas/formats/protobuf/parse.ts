/**
 * Parses the text of proto2 and proto3 into a syntax tree. Like Confluent's registry, it checks
 * little more than the grammar: it accepts unknown options, names with hyphens, and fields with the
 * same number.
 */
import { checkNameLength, SchemaError } from '../format';
import { quote } from './literals';
import { parseOption, parseOptionList } from './parse-options';
import { REJECTED } from './rejected-syntax';
import { Scanner } from './scanner';
import {
  type Block,
  type BlockKind,
  type ExtensionsStatement,
  type Field,
  type File,
  findOption,
  getMaxNumber,
  type Import,
  listChildrenAndGroups,
  type Option,
  type Range,
  type Reservation,
  SCALAR_TYPE,
} from './tree';

/**
 * Limits how much an `extensions` statement can inflate the normalized text and the descriptor,
 * which repeat its options for each of its ranges.
 */
const MAX_RANGES_WITH_OPTIONS = 16;

const BLOCK_NAME = /^\w[\w-]*$/;
const FIELD_NAME = /^[a-z_][\w-]*$/i;
const MAP_KEY_TYPE = /^(bool|string|([su]?int|s?fixed)(32|64))$/;
const OPTIONALLY_QUOTED_WORD = /^"?[\w.-]+"?$/;
const LABELS = ['optional', 'required', 'repeated'] as const;
/** In a group, Confluent's parser accepts only the statements that start with these words. */
const KEYWORDS_ALLOWED_IN_GROUP = [...LABELS, 'map'];

/** The blocks that each kind of block can contain. The kind of a block is also its keyword. */
const CHILD_KINDS: Record<BlockKind, readonly BlockKind[]> = {
  file: ['message', 'enum', 'extend', 'service'],
  message: ['message', 'enum', 'extend', 'oneof'],
  service: ['rpc'],
  enum: [],
  oneof: [],
  extend: [],
  rpc: [],
};

/** The `name = 1 [options]` with which fields and the values of enums end. */
type Assignment = Pick<Field, 'name' | 'number' | 'options'>;

/**
 * Returns the tree of a file, or throws a SchemaError if the text is not valid. Syntax that only
 * Confluent's registry rejects does not throw, but sets `confluentError`.
 */
export function parseFile(text: string): File {
  const file = new Parser(new Scanner(text)).parse();
  // Scopes need a second pass, because the package may follow the messages.
  assignScopes(file, '');
  return file;
}

class Parser {
  readonly #file: File = { ...createBlock('file', ''), syntax: '', imports: [] };
  readonly #serviceNames = new Set<string>();
  #isInGroup = false;

  constructor(private readonly scanner: Scanner) {}

  parse(): File {
    const { scanner } = this;
    const file = this.#file;
    if (scanner.token === 'edition') {
      scanner.failExpecting('proto2 or proto3, as editions are not supported');
    }
    if (scanner.accept('syntax')) file.syntax = this.#parseSyntax();
    while (!scanner.isAtEnd) {
      if (scanner.accept('package')) file.name = this.#parsePackage();
      else if (scanner.accept('import')) file.imports.push(this.#parseImport());
      else this.#parseStatement(file);
    }
    file.confluentError = scanner.confluentError;
    return file;
  }

  get #isProto3(): boolean {
    return this.#file.syntax === 'proto3';
  }

  #parseSyntax(): File['syntax'] {
    const { scanner } = this;
    scanner.expect('=');
    const start = scanner.position;
    const syntax = scanner.readString().toString();
    if (syntax !== 'proto2' && syntax !== 'proto3') {
      const location = scanner.formatLocation(start);
      throw new SchemaError(`At ${location}, the syntax must be "proto2" or "proto3".`);
    }
    scanner.expect(';');
    return syntax;
  }

  #parsePackage(): string {
    const name = this.scanner.readDottedName();
    if (name.startsWith('.') || name.endsWith('.')) {
      throw new SchemaError(`The package ${name} must not start or end with a dot.`);
    }
    this.scanner.expect(';');
    return name;
  }

  #parseImport(): Import {
    const { scanner } = this;
    const modifier = scanner.acceptOneOf('public', 'weak') ?? '';
    const path = scanner.isAtWord ? scanner.readWord('a path') : scanner.readString().toString();
    scanner.expect(';');
    return { modifier, path };
  }

  /** Parses one statement, and adds it to the block. */
  #parseStatement(block: Block): void {
    const { scanner } = this;
    const { token } = scanner;
    const { kind } = block;
    if (this.#isInGroup && !KEYWORDS_ALLOWED_IN_GROUP.includes(token)) {
      scanner.noteRejected(REJECTED.complexGroup);
    }
    if (token === ';') {
      if (kind === 'oneof') scanner.noteRejected(REJECTED.emptyStatement);
      scanner.expect(';');
      return;
    }

    const childKind = scanner.acceptOneOf(...CHILD_KINDS[kind]);
    if (childKind !== undefined) {
      block.blocks.push(this.#parseBlock(childKind));
    } else if (token === 'option' && kind !== 'extend') {
      block.options.push(this.#parseOptionStatement());
    } else if (token === 'reserved' && (kind === 'message' || kind === 'enum')) {
      block.reserved.push(this.#parseReserved(block));
    } else if (token === 'extensions' && kind === 'message') {
      block.extensions.push(this.#parseExtensions(block));
    } else if (kind === 'enum') {
      block.fields.push(this.#parseEnumValue());
    } else if (kind === 'message' || kind === 'oneof' || kind === 'extend') {
      block.fields.push(this.#parseField(kind));
    } else {
      scanner.failExpecting([...CHILD_KINDS[kind], 'option'].join(' or '));
    }
  }

  #parseBlock(kind: BlockKind): Block {
    const { scanner } = this;
    if (kind === 'service') {
      if (this.#serviceNames.has(scanner.token)) scanner.noteRejected(REJECTED.duplicateService);
      this.#serviceNames.add(scanner.token);
    }

    const name = kind === 'extend' ? scanner.readDottedName() : scanner.read(BLOCK_NAME, 'a name');
    const block = createBlock(kind, checkNameLength(name));
    if (kind === 'rpc') {
      block.fields.push(this.#parseRpcArgument('request'));
      scanner.expect('returns');
      block.fields.push(this.#parseRpcArgument('response'));
      if (scanner.accept(';')) return block;
    }
    this.#parseBody(block);
    return block;
  }

  #parseBody(block: Block): void {
    this.scanner.expect('{');
    this.scanner.readUntil('}', () => this.#parseStatement(block));
  }

  #parseRpcArgument(name: 'request' | 'response'): Field {
    const { scanner } = this;
    scanner.expect('(');
    const label = scanner.acceptOneOf('stream') ?? '';
    const type = scanner.readDottedName();
    if (SCALAR_TYPE.test(type)) scanner.noteRejected(REJECTED.scalarArgument);
    scanner.expect(')');
    return { label, type, name, number: 0, options: [] };
  }

  #parseOptionStatement(): Option {
    this.scanner.expect('option');
    const option = parseOption(this.scanner);
    this.scanner.expect(';');
    return option;
  }

  #parseReserved(block: Block): Reservation[] {
    const { scanner } = this;
    scanner.expect('reserved');
    const reservations = scanner.readList(() =>
      scanner.isAtString ? quote(scanner.readString()) : this.#parseRange(block),
    );
    scanner.expectSemicolonAndCheckComment();
    return reservations;
  }

  #parseExtensions(block: Block): ExtensionsStatement {
    const { scanner } = this;
    scanner.expect('extensions');
    const ranges = scanner.readList(() => this.#parseRange(block));
    // Beyond the limit, options stay unread, so that their bracket is a syntax error.
    const options = ranges.length <= MAX_RANGES_WITH_OPTIONS ? parseOptionList(scanner) : [];
    scanner.expect(';');
    return { ranges, options };
  }

  #parseRange(block: Block): Range {
    const { scanner } = this;
    const start = scanner.readInt32();
    if (!scanner.accept('to')) return { start };
    if (scanner.accept('max')) return { start, end: getMaxNumber(block) };
    if (scanner.token.toLowerCase().startsWith('0x')) scanner.noteRejected(REJECTED.hexNumber);
    return { start, end: scanner.readInt32() };
  }

  #parseEnumValue(): Field {
    const assignment = this.#parseAssignment();
    this.scanner.expectSemicolonAndCheckComment();
    return { ...assignment, label: '', type: '' };
  }

  #parseField(parentKind: BlockKind): Field {
    const { scanner } = this;
    const label = this.#parseLabel(parentKind);
    const type = scanner.readDottedName();
    if (type === 'map' && label === '' && scanner.token === '<') return this.#parseMapField();
    if (type === 'map' || (type === 'group' && this.#isProto3)) {
      scanner.noteRejected(REJECTED.keywordAsType);
    }

    const field = { ...this.#parseAssignment(), label, type };
    if (hasRejectedDefault(field)) scanner.noteRejected(REJECTED.quotedDefault);
    if (type === 'group' && !this.#isProto3) return this.#parseGroupBody(field);
    scanner.expectSemicolonAndCheckComment();
    return field;
  }

  #parseLabel(parentKind: BlockKind): Field['label'] {
    const { scanner } = this;
    if (this.#isProto3 && scanner.token === 'required') {
      scanner.failExpecting('a label that proto3 has');
    }
    if (parentKind === 'oneof') return '';

    const label = scanner.acceptOneOf(...LABELS);
    if (label === undefined && !this.#isProto3 && scanner.token !== 'map') {
      scanner.failExpecting('optional, required or repeated, because the file is proto2');
    }
    return label ?? '';
  }

  #parseMapField(): Field {
    const { scanner } = this;
    scanner.expect('<');
    const keyType = scanner.read(MAP_KEY_TYPE, 'a type that a key can have');
    scanner.expect(',');
    const type = scanner.readDottedName();
    scanner.expect('>');
    const assignment = this.#parseAssignment();
    scanner.expectSemicolonAndCheckComment();
    return { ...assignment, label: '', keyType, type };
  }

  /** A group declares both a message, and a field with the same name in lower case. */
  #parseGroupBody(header: Field): Field {
    if (this.#isInGroup || header.options.length > 0) {
      this.scanner.noteRejected(REJECTED.complexGroup);
    }
    const group = createBlock('message', header.name);
    const wasInGroup = this.#isInGroup;
    this.#isInGroup = true;
    this.#parseBody(group);
    this.#isInGroup = wasInGroup;
    return { ...header, type: group.name, name: group.name.toLowerCase(), group };
  }

  #parseAssignment(): Assignment {
    const { scanner } = this;
    const name = checkNameLength(scanner.read(FIELD_NAME, 'a name'));
    scanner.expect('=');
    const number = scanner.readInt32();
    return { name, number, options: parseOptionList(scanner) };
  }
}

/** Confluent's registry unquotes a default, except that of a string, and parses the result. */
function hasRejectedDefault(field: Field): boolean {
  if (field.type === 'string') return false;
  const value = findOption(field.options, 'default');
  return typeof value === 'string' && !OPTIONALLY_QUOTED_WORD.test(value);
}

function createBlock(kind: BlockKind, name: string): Block {
  return {
    kind,
    name,
    scope: '',
    options: [],
    fields: [],
    blocks: [],
    reserved: [],
    extensions: [],
  };
}

function assignScopes(block: Block, outerScope: string): void {
  const hasOwnScope = block.kind !== 'oneof' && block.kind !== 'extend' && block.name !== '';
  block.scope = hasOwnScope ? checkNameLength(`${outerScope}.${block.name}`) : outerScope;
  for (const child of listChildrenAndGroups(block)) assignScopes(child, block.scope);
}
