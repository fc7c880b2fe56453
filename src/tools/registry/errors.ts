/** The error codes of Confluent's REST API. */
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

/** The HTTP status is the first three digits of the code. */
export function registryError(kind: keyof typeof CODES, message: string): HttpError {
  const code = CODES[kind];
  return new HttpError(Math.floor(code / 100), message, {}, { error_code: code });
}

export const unsupported = (what: string): HttpError =>
  registryError('notPermitted', `ottla's schema registry does not support ${what}.`);

/** For a client that may not read. An error message can quote schemas and name subjects. */
export function withoutDetails(error: unknown): unknown {
  if (!(error instanceof HttpError) || error.status >= 500) return error;
  const { error_code: code } = error.fields as { readonly error_code?: number };
  const kind = Object.entries(CODES).find(([, known]) => known === code)?.[0];
  if (kind === undefined) return error;
  const reason = kind.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  const message = `The change was rejected: ${reason}. Details need Read on the topic _schemas.`;
  return new HttpError(error.status, message, {}, error.fields);
}
