/** A user's editor must be able to explain each part of the npm package. */
import { join, relative } from 'node:path';
import ts from 'typescript';
import { ROOT } from '../support/root';

const manifest: { exports: Record<string, { types?: string }> } = require('../../package.json');
const entryPoints = Object.values(manifest.exports)
  .map(({ types }) => types)
  .filter((types) => types !== undefined)
  .map((types) => join(ROOT, types.replace('dist', 'src').replace('.d.', '.')));

/** Other packages document themselves, and src/protocol reaches users only as unions of names. */
const SKIPPED_FILES = /\/(node_modules|src\/protocol)\//;

const options = { module: ts.ModuleKind.Node16, noLib: true, types: [] };
const program = ts.createProgram(entryPoints, options, {
  ...ts.createCompilerHost(options),
  fileExists: (path) => !SKIPPED_FILES.test(path) && ts.sys.fileExists(path),
});
const checker = program.getTypeChecker();

test('every public function, method, option and field has a docstring', () => {
  const members = [...collectPublicNodes()].filter(needsDocstring);
  expect(members.length).toBeGreaterThan(200);
  const undocumented = members.filter((member) => ts.getJSDocCommentsAndTags(member).length === 0);
  expect(undocumented.map(formatLocation)).toEqual([]);
});

/** Collects the syntax of the package's exports, and of all types that they mention. */
function collectPublicNodes(): Set<ts.Node> {
  const nodes = new Set<ts.Node>();

  function visitSymbol(symbol: ts.Symbol | undefined): void {
    if (symbol === undefined) return;
    const target = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
    for (const declaration of target.declarations ?? []) visitNode(declaration);
  }

  function visitNode(node: ts.Node): void {
    if (nodes.has(node) || ts.isBlock(node)) return;
    nodes.add(node);
    if (ts.isTypeReferenceNode(node)) visitSymbol(checker.getSymbolAtLocation(node.typeName));
    if (ts.isExpressionWithTypeArguments(node)) {
      visitSymbol(checker.getSymbolAtLocation(node.expression));
    }
    ts.forEachChild(node, visitNode);
  }

  for (const path of entryPoints) {
    const file = program.getSourceFile(path);
    const moduleSymbol = file && checker.getSymbolAtLocation(file);
    if (file === undefined || moduleSymbol === undefined) throw new Error(`${path} is no module.`);
    checker.getExportsOfModule(moduleSymbol).forEach(visitSymbol);
    // The matchers are not exported. They extend the types of the test runners.
    file.statements.filter(ts.isModuleDeclaration).forEach(visitNode);
  }
  return nodes;
}

function needsDocstring(node: ts.Node): node is ts.NamedDeclaration {
  return (
    ts.isFunctionDeclaration(node) || ts.isMethodSignature(node) || ts.isPropertySignature(node)
  );
}

function formatLocation(member: ts.NamedDeclaration): string {
  const file = member.getSourceFile();
  const { line } = file.getLineAndCharacterOfPosition(member.getStart());
  return `${relative(ROOT, file.fileName)}:${line + 1} ${member.name?.getText()}`;
}
