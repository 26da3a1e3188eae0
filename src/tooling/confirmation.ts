import { createInterface } from 'node:readline/promises';

/** Asks the user to type the word. False without a terminal, and after Ctrl-C or Ctrl-D. */
export async function isConfirmed(word: string): Promise<boolean> {
  if (!process.stdin.isTTY) return false;
  const terminal = createInterface({ input: process.stdin, output: process.stdout });
  const closed = new Promise((resolve) => terminal.once('close', resolve));
  try {
    return (
      (await Promise.race([closed, terminal.question(`Type "${word}" to continue: `)])) === word
    );
  } finally {
    terminal.close();
  }
}
