/**
 * Reads the declarations of the test helpers with the TypeScript compiler. It follows three rules:
 *
 * - A method of `JsonSignatures` replaces the declared one. Otherwise the first overload counts.
 * - Each parameter is a field of the request, with the same name.
 * - If the last parameter is an object, it holds the options, and each option is a field too.
 */
import { join } from 'node:path';
import ts from 'typescript';
import { invariant } from '../../src/base/invariant';

const DECLARATIONS_FILE = join(__dirname, '../../src/testing/declarations.ts');
const API_FILE = join(__dirname, '../../src/testing/control/api.ts');
export const INDEX_FILE = join(__dirname, '../../src/index.ts');
export const MATCHERS_FILE = join(__dirname, '../../src/testing/runners/matchers.ts');
/** These parameters are objects, but values of their own instead of options. */
const VALUE_PARAMETERS = ['snapshot'];

/** A method of the control port. */
export interface Method {
  readonly name: string;
  /** The name of its interface. */
  readonly declaredIn: string;
  readonly description: string;
  /** The parameters before the options. */
  readonly parameters: readonly ts.Symbol[];
  readonly options: ts.Type | undefined;
  /** The fields of a request: the parameters, and then the properties of the options. */
  readonly fields: readonly ts.Symbol[];
  readonly result: ts.Type;
}

export interface ControlApi {
  readonly program: ts.Program;
  readonly checker: ts.TypeChecker;
  readonly methods: readonly Method[];
  readonly readyLine: ts.Type;
}

/** Compiles the declarations, and lists their methods in the order of the sources. */
export function readControlApi(): ControlApi {
  const program = ts.createProgram([DECLARATIONS_FILE, API_FILE, INDEX_FILE, MATCHERS_FILE], {
    strict: true,
    target: ts.ScriptTarget.ESNext,
    lib: ['lib.esnext.d.ts'],
    types: [],
  });
  const checker = program.getTypeChecker();
  const jsonSignatures = getExportedType(program, API_FILE, 'JsonSignatures');

  const info = jsonSignatures.getProperty('info');
  invariant(info !== undefined, 'JsonSignatures declares the method info');
  const methods = [readMethod(checker, info, 'JsonSignatures', jsonSignatures)];
  for (const group of getExportedType(program, DECLARATIONS_FILE, 'Declarations').getProperties()) {
    for (const symbol of checker.getTypeOfSymbol(group).getProperties()) {
      methods.push(readMethod(checker, symbol, group.name, jsonSignatures));
    }
  }
  return { program, checker, methods, readyLine: getExportedType(program, API_FILE, 'ReadyLine') };
}

/** Returns a docstring as one line, without tags like `@example`. */
export function readDocstring(checker: ts.TypeChecker, owner: ts.Symbol | ts.Signature): string {
  return ts.displayPartsToString(owner.getDocumentationComment(checker)).replace(/\s+/g, ' ');
}

/** Whether a parameter or a property can be neither omitted nor undefined. */
export function isRequired(checker: ts.TypeChecker, field: ts.Symbol): boolean {
  if (field.flags & ts.SymbolFlags.Optional) return false;
  const type = checker.getTypeOfSymbol(field);
  return !(type.isUnion() && type.types.some(({ flags }) => flags & ts.TypeFlags.Undefined));
}

/** Returns the type of an array's items, or undefined for another type. */
export function getItemType(checker: ts.TypeChecker, type: ts.Type): ts.Type | undefined {
  return checker.isArrayType(type) ? type.getNumberIndexType() : undefined;
}

/** Whether values of this type are JSON objects. */
export function isObjectType(checker: ts.TypeChecker, type: ts.Type): boolean {
  const objectFlags = ts.TypeFlags.Object | ts.TypeFlags.Intersection;
  return (type.flags & objectFlags) !== 0 && !checker.isArrayType(type);
}

function readMethod(
  checker: ts.TypeChecker,
  symbol: ts.Symbol,
  declaredIn: string,
  jsonSignatures: ts.Type,
): Method {
  const signature = getFirstSignature(checker, jsonSignatures.getProperty(symbol.name) ?? symbol);
  const options = findOptions(checker, signature);
  const parameters =
    options === undefined ? signature.parameters : signature.parameters.slice(0, -1);
  const result = checker.getAwaitedType(signature.getReturnType());
  invariant(result !== undefined, `the result of ${symbol.name} can be awaited`);
  return {
    name: symbol.name,
    declaredIn,
    description: readDocstring(checker, getFirstSignature(checker, symbol)),
    parameters,
    options,
    fields: parameters.concat(options?.getProperties() ?? []),
    result,
  };
}

function findOptions(checker: ts.TypeChecker, signature: ts.Signature): ts.Type | undefined {
  const parameter = signature.parameters.at(-1);
  if (parameter === undefined || VALUE_PARAMETERS.includes(parameter.name)) return undefined;
  const type = checker.getTypeOfSymbol(parameter).getNonNullableType();
  return isObjectType(checker, type) ? type : undefined;
}

function getFirstSignature(checker: ts.TypeChecker, method: ts.Symbol): ts.Signature {
  const [signature] = checker.getTypeOfSymbol(method).getCallSignatures();
  invariant(signature !== undefined, `${method.name} is a method`);
  return signature;
}

/** Returns a type that a file exports, or exports again from another file. */
export function getExportedType(program: ts.Program, path: string, name: string): ts.Type {
  const checker = program.getTypeChecker();
  const file = program.getSourceFile(path);
  const moduleSymbol = file && checker.getSymbolAtLocation(file);
  const symbol = moduleSymbol && checker.tryGetMemberInModuleExports(name, moduleSymbol);
  invariant(symbol !== undefined, `${path} exports ${name}`);
  return checker.getDeclaredTypeOfSymbol(symbol);
}
