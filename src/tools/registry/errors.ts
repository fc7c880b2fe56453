/** The errors of Confluent's REST API. Clients tell them apart by `error_code` in the body. */
import { toKebabCase } from '../../base/kebab-case';
import { HttpError } from '../http/types';

const CODES = {
  unknownSubject: 40401,
  unknownVersion: 40402,
  unknownSchema: 40403,
  subjectIsDeleted: 40404,
  subjectIsLive: 40405,
  versionIsDeleted: 40406,
  versionIsLive: 40407,
  noConfig: 40408,
  noMode: 40409,
  incompatible: 40901,
  invalidSchema: 42201,
  invalidVersion: 42202,
  invalidLevel: 42203,
  invalidMode: 42204,
  notPermitted: 42205,
  referenced: 42206,
  invalidSubject: 42208,
  tooLarge: 42209,
  storeFailed: 50001,
  timedOut: 50002,
};

/** An error with one of Confluent's codes, whose first three digits are the HTTP status. */
export class RegistryError extends HttpError {
  constructor(
    readonly kind: keyof typeof CODES,
    message: string,
  ) {
    super(Math.floor(CODES[kind] / 100), message, { fields: { error_code: CODES[kind] } });
  }
}

/** The request needs a feature of Confluent's registry that ottla lacks. */
export class UnsupportedError extends RegistryError {
  /** `usage` names the field that needs the feature, and its owner, such as "the request". */
  constructor(feature: string, usage?: { readonly owner: string; readonly field: string }) {
    const problem = `ottla's schema registry does not support ${feature}`;
    super(
      'notPermitted',
      usage ? `${problem}, but ${usage.owner} has '${usage.field}'.` : `${problem}.`,
    );
  }
}

/** The subject has no version, config or mode that the request could apply to. */
export class UnknownSubjectError extends RegistryError {
  constructor(subject: string) {
    super('unknownSubject', `Subject '${subject}' not found.`);
  }
}

/** The subject does not have the requested version. */
export class UnknownVersionError extends RegistryError {
  constructor(subject: string, version: number) {
    super('unknownVersion', `Version ${version} not found in the subject '${subject}'.`);
  }
}

/**
 * Replaces the message of an error for a client that may write but not read, because a message can
 * quote stored schemas and name subjects. Server errors keep theirs, which is about the topic.
 * The replacement always names the default topic.
 */
export function redactError(error: unknown): unknown {
  if (!(error instanceof RegistryError) || error.status >= 500) return error;
  const kindInWords = toKebabCase(error.kind).replaceAll('-', ' ');
  return new RegistryError(
    error.kind,
    `The change was rejected: ${kindInWords}. Details need Read on the topic _schemas.`,
  );
}
