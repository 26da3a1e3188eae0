// Commands and replies as people type and read them. This folder also runs in browsers, so it uses
// nothing of Node.js.

export { CommandDocs } from './command-docs.js';
export { quote, visibleText } from './escapes.js';
export { formatReply } from './format.js';
export { indentJson, jsonTokens } from './indent-json.js';
export { jsonReply, type Piece, rawReply } from './piped-formats.js';
export { ReplyParser } from './reply-parser.js';
export { hasSecret } from './secrets.js';
export { splitLine } from './split-line.js';
export { itemsOf, textOf, type Value } from './value.js';
