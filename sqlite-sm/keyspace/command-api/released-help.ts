// The answers of HELP in an entry of a group with older releases. A script may store the reply, so
// all replicas give the same one.

import { type Reply, simpleString } from '../../../resp/internal.js';
import { featuresAt } from '../../base/versions.js';

const linesOf = {
  OBJECT: [
    'ENCODING <key>',
    '    Return the kind of internal representation used in order to store the value',
    '    associated with a <key>.',
    'FREQ <key>',
    '    Return the access frequency index of the <key>. The returned integer is',
    '    proportional to the logarithm of the recent access frequency of the key.',
    'IDLETIME <key>',
    '    Return the idle time of the <key>, that is the approximated number of',
    '    seconds elapsed since the last access to the key.',
    'REFCOUNT <key>',
    '    Return the number of references of the value associated with the specified',
    '    <key>.',
  ],
  XGROUP: [
    'CREATE <key> <groupname> <id|$> [option]',
    '    Create a new consumer group. Options are:',
    '    * MKSTREAM',
    '      Create the empty stream if it does not exist.',
    '    * ENTRIESREAD entries_read',
    "      Set the group's entries_read counter (internal use).",
    'CREATECONSUMER <key> <groupname> <consumer>',
    '    Create a new consumer in the specified group.',
    'DELCONSUMER <key> <groupname> <consumer>',
    '    Remove the specified consumer.',
    'DESTROY <key> <groupname>',
    '    Remove the specified group.',
    'SETID <key> <groupname> <id|$> [ENTRIESREAD entries_read]',
    '    Set the current group ID and entries_read counter.',
  ],
  XINFO: [
    'CONSUMERS <key> <groupname>',
    '    Show consumers of <groupname>.',
    'GROUPS <key>',
    '    Show the stream consumer groups.',
    'STREAM <key> [FULL [COUNT <count>]',
    '    Show information about the stream.',
  ],
} as const;

export type HelpedContainer = keyof typeof linesOf;

export function releasedHelp(container: HelpedContainer, applyVersion: number): Reply {
  const first = `${container} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`;
  const last = featuresAt(applyVersion).shortHelpEnding
    ? '    Print this help.'
    : '    Prints this help.';
  return [first, ...linesOf[container], 'HELP', last].map(simpleString);
}
