// The commands of search in a source's replication stream and statistics. Names are in lower case.
//
// Redis replicates internal forms such as FT._CREATEIFNX, with another underscore in a cluster.

import { isKeyword } from '../follow/calls.js';

const ofIndexes =
  /^_?ft\._?(create|alter|drop|dropindex|aliasadd|aliasdel|aliasupdate|config)(?:ifn?x)?$/;

/** Holt has it, or the command that it stands for. */
export function isIndexCommand(name: string): boolean {
  return ofIndexes.test(name) || /^_?ft\.synupdate$/.test(name) || isDictionaryCommand(name);
}

export function isDictionaryCommand(name: string): boolean {
  return /^_?ft\.dict(?:add|del)$/.test(name);
}

export function deletesDocuments(name: string, args: readonly Buffer[]): boolean {
  const verb = ofIndexes.exec(name)?.[1];
  const has = (option: string): boolean => args.slice(2).some((arg) => isKeyword(arg, option));
  return verb === 'dropindex' ? has('dd') : verb === 'drop' && !has('keepdocs');
}
