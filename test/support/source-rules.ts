/** Finds violations of the project's rules in source files. */
import ts from 'typescript';

export interface SourceFile {
  /** Relative to the project's directory. */
  readonly path: string;
  readonly text: string;
  readonly tree: ts.SourceFile;
}

/** No rule looks for comments in the tree, so the parser can skip them. */
const PARSER_OPTIONS: ts.CreateSourceFileOptions = {
  languageVersion: ts.ScriptTarget.ES2022,
  jsDocParsingMode: ts.JSDocParsingMode.ParseNone,
};

export const parse = (path: string, text: string): SourceFile => ({
  path,
  text,
  tree: ts.createSourceFile(path, text, PARSER_OPTIONS, true),
});

/** Returns all string literals and the fixed parts of template literals. */
export function stringsIn({ tree }: SourceFile): string[] {
  const texts: string[] = [];
  visit(tree, (node) => {
    if (ts.isStringLiteralLike(node)) texts.push(node.text);
  });
  return texts;
}

/** Globals for time, random numbers and the operating system. */
const FORBIDDEN_GLOBALS = new Set([
  ...['Date', 'performance', 'process', 'fetch', 'crypto', 'FinalizationRegistry'],
  ...['setTimeout', 'setInterval', 'setImmediate', 'queueMicrotask'],
  ...['clearTimeout', 'clearInterval', 'clearImmediate'],
]);
/** Modules of Node.js that only the platform may use. */
const FORBIDDEN_MODULES =
  /^(node:)?(fs|net|tls|dns|dgram|worker_threads|timers|perf_hooks|child_process|cluster|https?|os|process)(\/|$)/;
/** The allowed exports of modules that are only partly allowed. */
const ALLOWED_EXPORTS: Readonly<Record<string, RegExp>> = {
  'node:zlib': /(Sync|^constants|^crc32)$/,
  'node:crypto':
    /^(createHash|createHmac|timingSafeEqual|pbkdf2Sync|hash|createPrivateKey|KeyObject|X509Certificate)$/,
};

/** Finds uses of the operating system that only the platform may make, as `path:line what`. */
export function forbiddenUses({ path, tree }: SourceFile): string[] {
  const found: string[] = [];
  const namespaces = new Map<string, RegExp>();
  const report = (node: ts.Node, what: string): void => {
    const { line } = tree.getLineAndCharacterOfPosition(node.getStart());
    found.push(`${path}:${line + 1} ${what}`);
  };
  visit(tree, (node) => {
    if (ts.isImportDeclaration(node)) checkImport(node, namespaces, report);
    else if (ts.isCallExpression(node)) checkCall(node, report);
    else if (ts.isPropertyAccessExpression(node)) checkAccess(node, namespaces, report);
    else if (ts.isIdentifier(node) && isForbiddenGlobal(node, tree)) report(node, node.text);
  });
  return found;
}

/**
 * Finds uses of `instanceof` with built-in classes, as `path:line what`. They fail for objects of
 * another realm, and test runners create a separate realm for an embedded broker.
 */
export function realmChecks({ path, text, tree }: SourceFile): string[] {
  if (!text.includes('instanceof')) return [];
  const found: string[] = [];
  const own = declaredNames(tree);
  visit(tree, (node) => {
    if (!ts.isBinaryExpression(node)) return;
    if (node.operatorToken.kind !== ts.SyntaxKind.InstanceOfKeyword) return;
    const { right } = node;
    if (ts.isIdentifier(right) && own.has(right.text)) return;
    const { line } = tree.getLineAndCharacterOfPosition(right.getStart());
    found.push(`${path}:${line + 1} instanceof ${right.getText()}`);
  });
  return found;
}

const INTERNAL_MEMBERS = /^(getOwnPropertySymbols|binding|internalBinding|moduleLoadList)$/;

/** Finds members whose names look private, and other uses of Node.js internals, as `path name`. */
export function privateUses({ path, tree }: SourceFile): string[] {
  const found: string[] = [];
  visit(tree, (node) => {
    const name = memberName(node) ?? '';
    if (/^_[a-z]/.test(name) || INTERNAL_MEMBERS.test(name)) found.push(`${path} ${name}`);
  });
  return [...new Set(found)];
}

/** The name of the member that the node reads or writes. */
function memberName(node: ts.Node): string | undefined {
  if (ts.isPropertyAccessExpression(node)) return node.name.text;
  if (ts.isBindingElement(node) && ts.isObjectBindingPattern(node.parent)) {
    return (node.propertyName ?? node.name).getText();
  }
  const isReflection = ts.isCallExpression(node) && /^Reflect\./.test(node.expression.getText());
  const key = isReflection
    ? node.arguments[1]
    : ts.isElementAccessExpression(node) && node.argumentExpression;
  return key && ts.isStringLiteralLike(key) ? key.text : undefined;
}

type Report = (node: ts.Node, what: string) => void;

function checkImport(
  { moduleSpecifier, importClause }: ts.ImportDeclaration,
  namespaces: Map<string, RegExp>,
  report: Report,
): void {
  const module = ts.isStringLiteral(moduleSpecifier) ? moduleSpecifier.text : '';
  if (FORBIDDEN_MODULES.test(module)) report(moduleSpecifier, module);
  const allowed = ALLOWED_EXPORTS[module];
  const bindings = importClause?.namedBindings;
  if (allowed === undefined || bindings === undefined) return;
  if (ts.isNamespaceImport(bindings)) {
    namespaces.set(bindings.name.text, allowed);
    return;
  }
  for (const { name, propertyName } of bindings.elements) {
    const imported = (propertyName ?? name).text;
    if (!allowed.test(imported)) report(name, `${imported} of ${module}`);
  }
}

function checkCall({ expression, arguments: [first] }: ts.CallExpression, report: Report): void {
  if (expression.kind === ts.SyntaxKind.ImportKeyword) report(expression, 'import()');
  const isRequire = ts.isIdentifier(expression) && expression.text === 'require';
  if (isRequire && first !== undefined && ts.isStringLiteral(first)) {
    if (FORBIDDEN_MODULES.test(first.text)) report(first, first.text);
  }
}

function checkAccess(
  node: ts.PropertyAccessExpression,
  namespaces: ReadonlyMap<string, RegExp>,
  report: Report,
): void {
  const { expression, name } = node;
  if (!ts.isIdentifier(expression)) return;
  if (expression.text === 'Math' && name.text === 'random') report(node, 'Math.random');
  const allowed = namespaces.get(expression.text);
  if (allowed !== undefined && !allowed.test(name.text)) {
    report(node, `${expression.text}.${name.text}`);
  }
}

/** Returns the names that the file declares. */
function declaredNames(tree: ts.SourceFile): ReadonlySet<string> {
  const names = new Set<string>();
  visit(tree, (node) => {
    const { name } = node as { readonly name?: ts.Node };
    const isDeclaration =
      ts.isVariableDeclaration(node) ||
      ts.isFunctionDeclaration(node) ||
      ts.isClassDeclaration(node) ||
      ts.isParameter(node) ||
      ts.isBindingElement(node) ||
      ts.isImportSpecifier(node);
    if (isDeclaration && name !== undefined && ts.isIdentifier(name)) names.add(name.text);
  });
  return names;
}

function isForbiddenGlobal(node: ts.Identifier, tree: ts.SourceFile): boolean {
  if (!FORBIDDEN_GLOBALS.has(node.text) || declaredNames(tree).has(node.text)) return false;
  const { parent } = node;
  // A property or member with the same name is not the global.
  if (ts.isPropertyAccessExpression(parent)) {
    return parent.expression === node && !parent.getText().startsWith('Date.parse');
  }
  if (ts.isShorthandPropertyAssignment(parent)) return true;
  const { name } = parent as { readonly name?: ts.Node };
  return name !== node && !ts.isTypeReferenceNode(parent);
}

function visit(node: ts.Node, look: (node: ts.Node) => void): void {
  look(node);
  ts.forEachChild(node, (child) => visit(child, look));
}
