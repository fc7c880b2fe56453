/** Describes the control port with OpenAPI 3.1, from the types in src/testing/control/api.ts. */
import { join } from 'node:path';
import ts from 'typescript';
import { API_VERSION, STATUS } from '../src/testing/control/methods';

export const OPENAPI_FILE = join(__dirname, '../docs/reference/control-api.openapi.json');
const SOURCE = join(__dirname, '../src/testing/control/api.ts');
/** TypeScript has one type for all numbers. These fields can have fractions. */
const FRACTIONS = ['probability', 'settings'];
const ERRORS = {
  [STATUS.invalidArgument]: 'An argument is wrong or unknown.',
  401: 'The token is missing or wrong.',
  [STATUS.failed]: 'The method has failed, for example because the topic does not exist.',
  [STATUS.timedOut]: 'A wait has timed out. The message describes the state at that time.',
};

type Schema = Record<string, unknown>;

const json = (schema: Schema) => ({ content: { 'application/json': { schema } } });
const reference = (name: string): Schema => ({ $ref: `#/components/schemas/${name}` });

export function openApi(): object {
  const program = ts.createProgram([SOURCE], { strict: true, target: ts.ScriptTarget.ESNext });
  const checker = program.getTypeChecker();
  const file = checker.getSymbolAtLocation(program.getSourceFile(SOURCE) as ts.SourceFile);
  const exported = (name: string) =>
    checker.getDeclaredTypeOfSymbol(
      checker.tryGetMemberInModuleExports(name, file as ts.Symbol) as ts.Symbol,
    );
  const schemas: Record<string, Schema> = {
    Error: { type: 'object', required: ['error'], properties: { error: { type: 'string' } } },
  };

  function described(symbol: ts.Symbol) {
    const text = ts.displayPartsToString(symbol.getDocumentationComment(checker));
    return text === '' ? {} : { description: text.replaceAll('\n', ' ') };
  }

  /** An interface gets a name, so that generated clients have a class for it. */
  function schemaOf(type: ts.Type, field = ''): Schema {
    const number = FRACTIONS.includes(field)
      ? { type: 'number' }
      : { type: 'integer', format: 'int64' };
    if (type.flags & ts.TypeFlags.Unknown) return {};
    if (type.flags & (ts.TypeFlags.Null | ts.TypeFlags.Void)) return { type: 'null' };
    if (type.flags & ts.TypeFlags.String) return { type: 'string' };
    if (type.flags & ts.TypeFlags.Number) return number;
    if (type.isNumberLiteral()) return { ...number, enum: [type.value] };
    if (type.flags & ts.TypeFlags.BooleanLiteral) return { type: 'boolean' };
    if (type.isUnion() || type.isStringLiteral()) return unionOf(type, field);
    if (checker.isArrayType(type)) {
      const [item] = checker.getTypeArguments(type as ts.TypeReference);
      return { type: 'array', items: schemaOf(item as ts.Type) };
    }
    if (!type.isClassOrInterface()) return objectOf(type, field);
    schemas[type.symbol.name] ??= { ...described(type.symbol), ...objectOf(type) };
    return reference(type.symbol.name);
  }

  function unionOf(union: ts.Type, field: string): Schema {
    const all = union.isUnion() ? union.types : [union];
    const words = all.filter((type) => type.isStringLiteral()).map(({ value }) => value);
    const others = all.filter((type) => !type.isStringLiteral() && !isUndefined(type));
    const choices = [
      ...(words.length === 0 ? [] : [{ type: 'string', enum: words.sort() }]),
      ...others.map((type) => schemaOf(type, field)),
    ];
    // `true` and `false` are two types.
    const distinct = [...new Map(choices.map((one) => [JSON.stringify(one), one])).values()];
    return distinct.length === 1 ? (distinct[0] as Schema) : { anyOf: distinct };
  }

  function objectOf(type: ts.Type, field = ''): Schema {
    if (!(type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection))) {
      throw new Error(`OpenAPI has no schema for ${checker.typeToString(type)}`);
    }
    const values = type.getStringIndexType() ?? type.getNumberIndexType();
    if (values) return { type: 'object', additionalProperties: schemaOf(values, field) };
    const properties: Record<string, Schema> = {};
    const required: string[] = [];
    for (const property of type.getProperties()) {
      const own = checker.getTypeOfSymbol(property);
      properties[property.name] = { ...schemaOf(own, property.name), ...described(property) };
      const mayLack = own.isUnion() && own.types.some(isUndefined);
      if (!(mayLack || property.flags & ts.SymbolFlags.Optional)) required.push(property.name);
    }
    return { type: 'object', ...(required.length > 0 && { required }), properties };
  }

  function operationOf(method: ts.Symbol) {
    const [signature] = checker.getTypeOfSymbol(method).getCallSignatures() as [ts.Signature];
    const [body] = signature.parameters.map((one) => schemaOf(checker.getTypeOfSymbol(one)));
    const errors = Object.keys(ERRORS).map((code) => [
      code,
      { $ref: `#/components/responses/${code}` },
    ]);
    return {
      operationId: method.name,
      ...described(method),
      ...(body && { requestBody: { required: true, ...json(body) } }),
      responses: {
        200: { description: 'The result.', ...json(schemaOf(signature.getReturnType())) },
        ...Object.fromEntries(errors),
      },
    };
  }

  const methods = exported('ControlApi').getProperties();
  const paths = methods.map((method) => [`/${method.name}`, { post: operationOf(method) }]);
  schemaOf(exported('ReadyLine'));
  const responses = Object.entries(ERRORS).map(([code, description]) => [
    code,
    { description, ...json(reference('Error')) },
  ]);
  return {
    openapi: '3.1.0',
    info: {
      title: 'The control port of ottla',
      version: String(API_VERSION),
      description: 'Generated by `npm run docs`. control-api.md explains this interface.',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    security: [{ token: [] }],
    paths: Object.fromEntries(paths),
    components: {
      securitySchemes: { token: { type: 'http', scheme: 'bearer' } },
      responses: Object.fromEntries(responses),
      schemas,
    },
  };
}

const isUndefined = (type: ts.Type): boolean => (type.flags & ts.TypeFlags.Undefined) !== 0;
