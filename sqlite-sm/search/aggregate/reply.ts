import {
  mapReply,
  type ProtocolVersion,
  type Reply,
  simpleString,
} from '../../../resp/internal.js';
import type { Work } from '../../base/work.js';
import { EncodedElements } from '../base/encoded-elements.js';
import { itemsPerSlice, itemTags, type PackedRows, rowLengthBytes } from './packed-rows.js';
import { Unpacker } from './packing.js';

const extraAttributesKey = simpleString('extra_attributes');
const noValues = [simpleString('values'), []] as const;

/** The reply of FT.AGGREGATE. With a cursor, it is the first of two elements. */
export function* aggregateReply(
  total: number,
  rows: PackedRows,
  protocol: ProtocolVersion,
): Work<Reply> {
  const results = new EncodedElements(protocol);
  if (protocol === 2) results.add(total);
  yield* readRows(rows, protocol, (row) => {
    results.add(protocol === 2 ? row : mapReply([[extraAttributesKey, row], noValues]));
  });
  return resultsReply(total, results, protocol);
}

/** Encodes each row as a map. */
export function* readRows(
  rows: PackedRows,
  protocol: ProtocolVersion,
  onRow: (row: Reply) => void,
): Work {
  for (const chunk of rows.rowChunks) {
    for (const unpacker = new Unpacker(chunk); !unpacker.isAtEnd; yield) {
      unpacker.at += rowLengthBytes;
      onRow((yield* readItems(unpacker, protocol)).reply('map'));
    }
  }
}

/** Also that of FT.SEARCH. In RESP2, the total is the first of `results`. */
export function resultsReply(
  total: number,
  results: EncodedElements,
  protocol: ProtocolVersion,
): Reply {
  if (protocol === 2) return results.reply('array');
  return mapReply([
    [simpleString('attributes'), []],
    [simpleString('format'), simpleString('STRING')],
    [simpleString('results'), results.reply('array')],
    [simpleString('total_results'), total],
    [simpleString('warning'), []],
  ]);
}

function* readItems(unpacker: Unpacker, protocol: ProtocolVersion): Work<EncodedElements> {
  const items = new EncodedElements(protocol);
  for (let left = unpacker.count(); left > 0; left--) {
    const tag = unpacker.count();
    if (tag === itemTags.null) items.add(null);
    else if (tag === itemTags.text) items.add(unpacker.bytes());
    else items.add((yield* readItems(unpacker, protocol)).reply('array'));
    if (tag === itemTags.array || left % itemsPerSlice === 0) yield;
  }
  return items;
}
