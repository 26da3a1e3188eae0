// Sends a command of latin1 words to a database of Holt, which stays selected.

import { AdminReplyError, type RawReply } from '../../../cluster/index.js';
import type { Caller } from '../follow/groups.js';

export async function attempt(
  holt: Caller,
  db: number,
  ...words: string[]
): Promise<RawReply | AdminReplyError> {
  try {
    const command = words.map((word) => Buffer.from(word, 'latin1'));
    // If SELECT were refused in the pipeline, the command would run in another database.
    await holt.callAll([['SELECT', String(db)]]);
    // A connection that is opened anew has database 0 selected.
    return (await holt.callAll([['SELECT', String(db)], command]))[1]!;
  } catch (error) {
    if (error instanceof AdminReplyError) return error;
    throw error;
  }
}
