/** The error for an invalid argument of the public API. */

/**
 * The caller sees a TypeError that says what the argument must be. The class lets the control port
 * tell it apart from the TypeErrors that JavaScript throws because of a bug.
 */
export class ArgumentError extends TypeError {}
