/** Reads the code blocks of the README and the guides, so that tests run exactly what they show. */
import { ok } from 'node:assert';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the code blocks of a document, either all of them or those in one language. */
export function readCodeBlocks(document: string, language?: string): string[] {
  const markdown = readFileSync(join(__dirname, '../..', document), 'utf8');
  return [...markdown.matchAll(/^```(\w*)\n(.*?)^```/gms)]
    .filter(([, blockLanguage]) => language === undefined || blockLanguage === language)
    .map(([, , code = '']) => code);
}

/** Returns the code blocks of a document that contain `text`. Throws if there is none. */
export function findCodeBlocks(document: string, text: string): [string, ...string[]] {
  const [first, ...others] = readCodeBlocks(document).filter((code) => code.includes(text));
  ok(first, `${document} has no code block with '${text}'.`);
  return [first, ...others];
}

/**
 * Replaces each comment `include DOCUMENT: TEXT` in a program with the document's first code block
 * that contains the text. The block gets the indentation of the comment.
 */
export function includeCodeBlocks(program: string): string {
  return program.replace(
    /^( *)(?:#|\/\/) include (\S+): (.+)$/gm,
    (_comment, indentation: string, document: string, text: string) =>
      findCodeBlocks(document, text)[0].trimEnd().replace(/^/gm, indentation),
  );
}

/** Splits a `console` block into its commands, each on one line, and their combined output. */
export function parseConsoleBlock(block: string): { commands: string[]; output: string } {
  const lines = block.replace(/\\\n */g, '').split('\n');
  return {
    commands: lines.filter((line) => line.startsWith('$ ')).map((line) => line.slice(2)),
    output: lines.filter((line) => !line.startsWith('$ ')).join('\n'),
  };
}
