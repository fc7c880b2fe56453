/** Converts the names in the code to the spelling that users type. */

/** `transactionalId` becomes `transactional-id`. */
export const toKebabCase = (name: string): string => name.replace(/[A-Z]/g, '-$&').toLowerCase();
