/** Extracts the reasons why a schema registry considers a schema incompatible. */

/**
 * The sentences in the `messages` of a check. Confluent's API wraps each in braces, and follows the
 * reasons for one version with its number, its text and the level. Other messages stay as they are.
 */
export function reasonsIn(messages: readonly string[]): string[] {
  const reasons: string[] = [];
  let withVersion = 0;
  for (const message of messages) {
    const version = /^\{oldSchemaVersion: (\d+)\}$/.exec(message)?.[1];
    if (version !== undefined) {
      for (; withVersion < reasons.length; withVersion++) {
        reasons[withVersion] = `Version ${version}: ${reasons[withVersion]}`;
      }
    } else if (!/^\{(oldSchema|validateFields|compatibility):/.test(message)) {
      const wrapped =
        /^\{errorType: ?['"]\w+['"], description: ?['"](.*?)['"]?(?:, additionalInfo:.*)?\}$/s;
      reasons.push(wrapped.exec(message)?.[1] ?? message);
    }
  }
  return reasons;
}
