/** Generates docs/reference/helper-api.md from the declarations of the package's public types. */
import ts from 'typescript';
import { invariant } from '../../src/base/invariant';
import {
  getExportedType,
  getItemType,
  INDEX_FILE,
  MATCHERS_FILE,
  readDocstring,
} from './declarations';
import { findInJava, findInPython } from './other-languages';

const INTRODUCTION = `# Helper API

This page lists the [helpers](#helpers), [matchers](#matchers) and [properties](#properties) of a
test broker, and the members of a [cluster](#cluster). \`npm run docs\` generates it from the code.
For recipes, see [Send and expect messages](../guides/assertions.md) and
[Test failures and retries](../guides/faults.md).

The signatures are those for Node.js, where durations are milliseconds. The broker of a preset has
the members of \`connectBroker()\`. Python's \`Broker\` takes seconds. Java's \`Ottla\` takes a
\`Duration\`, and has \`withTimeout()\` in place of the option \`timeout\`.`;

/** The types of the objects that have the helpers, by the function that returns each. */
const ENTRY_POINTS = {
  startBroker: 'RunningBroker',
  startCluster: 'RunningCluster',
  connectBroker: 'RemoteBroker',
};

const printer = ts.createPrinter({ removeComments: true });

/** Formats the page. Its private methods return blocks of Markdown, such as paragraphs. */
export class HelperReference {
  readonly #checker: ts.TypeChecker;
  /** The interfaces to which the page links. Each gets a section at its end. */
  readonly #linkedTypes = new Set<ts.Symbol>();

  constructor(private readonly program: ts.Program) {
    this.#checker = program.getTypeChecker();
  }

  format(): string {
    const broker = this.#listMembers('RunningBroker');
    // The methods of a remote broker take precedence, because they also accept the id of a node.
    const helpers = removeDuplicates([...this.#listMembers('RemoteBroker'), ...broker]);
    const properties = broker.filter((member) => !isMethod(member));
    const matchers = this.#listMembers('BrokerMatchers', MATCHERS_FILE);
    const cluster = this.#listMembers('RunningCluster').filter(({ name }) => !has(broker, name));

    const blocks = [
      INTRODUCTION,
      '## Helpers',
      ...helpers.filter(isMethod).flatMap((member) => this.#formatMember('broker.', member)),
      '## Matchers',
      'Jest and Vitest have these matchers for `expect(broker)`. Always await them.',
      ...matchers.flatMap((member) => this.#formatMember('', member)),
      '## Properties',
      ...properties.flatMap((member) => this.#formatMember('broker.', member)),
      '## Cluster',
      'The result of `startCluster()` also has these members.',
      ...cluster.flatMap((member) => this.#formatMember('cluster.', member)),
      '## ClusterNode',
      ...this.#listMembers('ClusterNode').flatMap((member) => this.#formatMember('node.', member)),
      '## Types',
      ...this.#formatLinkedTypes(),
    ];
    return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
  }

  #listMembers(typeName: string, path = INDEX_FILE): ts.Symbol[] {
    const members = getExportedType(this.program, path, typeName).getProperties();
    // The compiler uses this prefix for the members whose key is a symbol.
    return members.filter(({ name }) => !name.startsWith('__@'));
  }

  #formatMember(prefix: string, member: ts.Symbol): string[] {
    const type = this.#checker.getTypeOfSymbol(member);
    const [signature] = type.getCallSignatures();
    const documented = signature ?? member;
    const description = readDocstring(this.#checker, documented);
    invariant(description !== '', `${member.name} has a docstring`);
    const examples = documented.getJsDocTags().filter(({ name }) => name === 'example');
    const links = this.#formatLinks(signature?.getReturnType() ?? type);
    return [
      `### ${prefix}${member.name}`,
      description,
      ...examples.map(({ text }) => formatCode('js', ts.displayPartsToString(text))),
      formatCode('ts', (member.declarations ?? []).map(readSource).join('\n')),
      ...(signature?.parameters ?? []).flatMap((parameter) => this.#formatParameter(parameter)),
      links && `**${signature === undefined ? 'Type' : 'Result'}:** ${links}`,
      ...(prefix === 'broker.' ? this.#formatAvailability(member.name) : []),
    ];
  }

  #formatParameter(parameter: ts.Symbol): string[] {
    const description = readDocstring(this.#checker, parameter);
    const types = this.#findInterfaces(this.#checker.getTypeOfSymbol(parameter));
    const fields = removeDuplicates(types.flatMap((type) => type.getProperties()));
    const blocks = description === '' ? [] : [`**\`${parameter.name}\`:** ${description}`];
    if (fields.length === 0) return blocks;
    return [...blocks, `**Fields of \`${parameter.name}\`:**`, this.#formatFields(fields)];
  }

  #formatFields(fields: readonly ts.Symbol[]): string {
    const items = fields.map((field) => {
      const description = readDocstring(this.#checker, field);
      const links = this.#formatLinks(this.#checker.getTypeOfSymbol(field));
      return `- \`${printField(field)}\`: ${description}${links && ` See ${links}.`}`;
    });
    return items.join('\n');
  }

  #formatAvailability(name: string): string[] {
    const entryPoints = Object.entries(ENTRY_POINTS);
    const owners = entryPoints
      .filter(([, typeName]) => has(this.#listMembers(typeName), name))
      .map(([entryPoint]) => `${entryPoint}()`);
    return [
      owners.length < entryPoints.length ? formatNames('In Node.js, only with', owners) : '',
      formatNames('Python', findInPython(name)),
      formatNames('Java', findInJava(name)),
    ];
  }

  #formatLinks(type: ts.Type): string {
    const symbols = this.#findInterfaces(type).map(({ symbol }) => symbol);
    for (const symbol of symbols) this.#linkedTypes.add(symbol);
    return symbols.map(({ name }) => `[${name}](#${name.toLowerCase()})`).join(', ');
  }

  #formatLinkedTypes(): string[] {
    const blocks: string[] = [];
    // The loop also visits the types that it adds to the set.
    for (const symbol of this.#linkedTypes) {
      // This type already has a section, with a heading for each member.
      if (symbol.name === 'ClusterNode') continue;
      const description = readDocstring(this.#checker, symbol);
      const fields = this.#checker.getDeclaredTypeOfSymbol(symbol).getProperties();
      blocks.push(`### ${symbol.name}`, description, this.#formatFields(fields));
    }
    return blocks;
  }

  /** Finds our own interfaces in a type, also inside promises, arrays and unions. */
  #findInterfaces(outerType: ts.Type): ts.Type[] {
    const type = this.#checker.getAwaitedType(outerType) ?? outerType;
    if (type.isUnionOrIntersection()) {
      return type.types.flatMap((part) => this.#findInterfaces(part));
    }
    const itemType = getItemType(this.#checker, type);
    if (itemType !== undefined) return this.#findInterfaces(itemType);
    const declaration = type.getSymbol()?.declarations?.find(ts.isInterfaceDeclaration);
    return declaration === undefined || declaration.getSourceFile().isDeclarationFile ? [] : [type];
  }
}

function isMethod(member: ts.Symbol): boolean {
  return (member.flags & ts.SymbolFlags.Method) !== 0;
}

function has(members: readonly ts.Symbol[], name: string): boolean {
  return members.some((member) => member.name === name);
}

/** Keeps the first member with each name. */
function removeDuplicates(members: readonly ts.Symbol[]): ts.Symbol[] {
  return members.filter(({ name }, index) => !has(members.slice(0, index), name));
}

/** Returns a declaration with its line breaks, but without the indentation of its interface. */
function readSource(declaration: ts.Declaration): string {
  return declaration.getText().replace(/^ {2}|readonly /gm, '');
}

/** Returns the declaration of a field as one line, such as `timeout?: number`. */
function printField(field: ts.Symbol): string {
  const [declaration] = field.declarations ?? [];
  invariant(declaration !== undefined, `${field.name} has a declaration`);
  const text = printer.printNode(ts.EmitHint.Unspecified, declaration, declaration.getSourceFile());
  const line = text.replace(/readonly |;$/g, '').replace(/\s+/g, ' ');
  return field.flags & ts.SymbolFlags.Optional ? line.replace(/ \| undefined$/, '') : line;
}

function formatCode(language: string, code: string): string {
  return `\`\`\`${language}\n${code}\n\`\`\``;
}

function formatNames(label: string, names: readonly string[]): string {
  if (names.length === 0) return '';
  return `**${label}:** ${names.map((name) => `\`${name}\``).join(', ')}`;
}
