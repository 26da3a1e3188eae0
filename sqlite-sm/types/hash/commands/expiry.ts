// Expiry of the fields of hashes. https://redis.io/docs/latest/commands/hexpire/

import { conditionWords, expiryCommands, NameList } from '../../shared/expiry-commands.js';
import { hashType } from '../hash.js';
import { OptionOrder } from './option-order.js';

export const fieldList = new NameList('field');

export const hashExpiryCommands = expiryCommands({
  type: hashType,
  prefix: 'h',
  names: fieldList,
  deletionEvent: 'hdel',
  facts: { group: 'hash', applyVersion: 3, since: '7.4.0' },
  order: new OptionOrder({
    start: 3,
    flags: conditionWords,
    valued: [],
    fieldWidth: 1,
    optionsMax: 1,
  }),
});
