/** The changes that AlterConfigs and IncrementalAlterConfigs ask for, and their outcome. */
import { type ErrorCode, Errors } from '../../../protocol/errors';

/** The values of `configOperation`. */
export const SET = 0;
export const DELETE = 1;
export const APPEND = 2;
export const SUBTRACT = 3;

export interface ConfigChange {
  readonly name: string;
  readonly value: string | null;
  /** Undefined in AlterConfigs, which replaces all settings. */
  readonly configOperation?: number;
}

export interface ConfigResourceChange {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly configs: readonly ConfigChange[];
}

export interface Outcome {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string | null;
}

export const invalidRequest = (errorMessage: string): Outcome => ({
  errorCode: Errors.INVALID_REQUEST,
  errorMessage,
});
