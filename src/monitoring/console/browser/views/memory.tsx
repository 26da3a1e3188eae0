// Memory by prefix, as a treemap and a table.

import { bytesText, counted, countText, percentText } from '../../../page/wording.js';
import { type Bytes, shown } from '../bytes.js';
import { type Connection, checked } from '../connection.js';
import { Load } from '../loading.js';
import { Box, data, dataLink, Table } from '../parts.js';
import { currentRoute, linkTo, linkWith } from '../route.js';
import { askAbout, memoryUsage, prefixOf, scanKeys, searchFor } from '../scan.js';

type Sample = Awaited<ReturnType<typeof readSample>>;

interface Share {
  /** Undefined for the keys that have no further prefix, or a rare one. */
  readonly prefix: Bytes | undefined;
  keys: number;
  bytes: number;
}

const sampleSize = 1000;
const prefixesMax = 20;

export function Memory() {
  return (
    <Box title="Memory by prefix">
      <Load read={readSample}>{(sample) => <Shares {...sample} />}</Load>
    </Box>
  );
}

async function readSample(connection: Connection) {
  const total = await connection.call<number>('DBSIZE');
  const all = total <= sampleSize ? await scanKeys(connection, '0', [], 2 * sampleSize) : undefined;
  const isExact = all !== undefined && all.next === undefined;
  const keys = isExact ? all.keys : await randomKeys(connection);
  const replies = await askAbout(connection, keys, [memoryUsage]);
  const sizes = replies.flatMap(([bytes], at) =>
    typeof bytes === 'number' ? [{ key: keys[at]!, bytes }] : [],
  );
  const errors = replies.flat().filter((reply) => reply instanceof Error);
  return { total, isExact, sizes, errors, scale: isExact ? 1 : total / keys.length };
}

/** The first keys of a scan are not a fair sample, because related keys may be adjacent. */
async function randomKeys(connection: Connection): Promise<Bytes[]> {
  const replies = await connection.pipeline(Array(sampleSize).fill(['RANDOMKEY']));
  // A group with few keys returns the same ones again and again.
  return [...new Set(replies.map(checked).filter((key) => typeof key === 'string'))];
}

/** The largest first. */
function sharesOf({ sizes, scale }: Sample, parent: Bytes): Share[] {
  const within = sizes.filter(({ key }) => key.startsWith(parent));
  const sum = (isListed: (prefix: Bytes | undefined) => boolean): Share[] => {
    const shares = new Map<Bytes | undefined, Share>();
    for (const { key, bytes } of within) {
      const own = prefixOf(key, parent.length);
      const prefix = isListed(own) ? own : undefined;
      const share = shares.get(prefix) ?? { prefix, keys: 0, bytes: 0 };
      share.keys += scale;
      share.bytes += scale * bytes;
      shares.set(prefix, share);
    }
    return [...shares.values()].sort((one, other) => other.bytes - one.bytes);
  };
  const largest = sum(() => true).slice(0, prefixesMax);
  return sum((prefix) => largest.some((share) => share.prefix === prefix));
}

function bytesOf(shares: readonly Share[]): number {
  return shares.reduce((sum, { bytes }) => sum + bytes, 0);
}

function Shares(sample: Sample) {
  const { total, isExact, sizes, errors } = sample;
  const { prefix: parent = '' } = currentRoute();
  const shares = sharesOf(sample, parent);
  const rows = shares.map(({ prefix, keys, bytes }) => [
    prefix === undefined ? 'other keys' : dataLink(prefix, linkWith({ prefix })),
    countText(keys),
    bytesText(bytes),
    percentText(bytes / bytesOf(shares)),
    <a key="keys" href={linkTo({ pattern: searchFor(prefix ?? parent) })}>
      Show keys
    </a>,
  ]);
  return (
    <>
      <p class="quiet">
        {isExact
          ? `Measured for all ${counted(total, 'key')}.`
          : `Estimated from ${countText(sizes.length)} of ${counted(total, 'key')}.`}
        {!isExact && ' A sample can miss a few large keys.'}
        {errors.length > 0 && ` Without ${counted(errors.length, 'key')}: ${errors[0]!.message}`}
      </p>
      {parent && (
        <p>
          <a href={linkWith({ prefix: undefined })}>All prefixes</a> › {data(parent)}
        </p>
      )}
      {shares.length > 0 && (
        <div class="treemap" role="img" aria-label="The sizes in the table below, as areas">
          <Tiles shares={shares} rank={0} aspect={4} />
        </div>
      )}
      <Table heads={['Prefix', 'Keys', 'Memory', 'Share', '']} rows={rows} empty="No keys found." />
    </>
  );
}

/** Cuts the largest share off the longer side of a rectangle, and fills the rest likewise. */
function Tiles({ shares, rank, aspect }: { shares: Share[]; rank: number; aspect: number }) {
  const { prefix, bytes } = shares[rank]!;
  const rest = 1 - bytes / bytesOf(shares.slice(rank));
  const name = prefix === undefined ? 'other keys' : shown(prefix, 60);
  return (
    <div class="tiles" style={{ flexDirection: aspect > 1 ? 'row' : 'column' }}>
      <a
        class="tile"
        tabIndex={-1}
        title={`${name} ${bytesText(bytes)}`}
        {...(prefix ? { href: linkWith({ prefix }) } : {})}
        style={{ flexBasis: `${100 * (1 - rest)}%`, '--hue': `${215 + 67 * rank}` }}
      >
        <span>
          <b>{name}</b>
          <br />
          {bytesText(bytes)}
        </span>
      </a>
      {rank + 1 < shares.length && (
        <Tiles
          shares={shares}
          rank={rank + 1}
          aspect={aspect > 1 ? aspect * rest : aspect / rest}
        />
      )}
    </div>
  );
}
