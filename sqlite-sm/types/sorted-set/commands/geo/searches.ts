// Commands that find the points in a circle, a box or a polygon.

import { Buffer } from 'node:buffer';
import { type ErrorReply, errorReply, errors, type Reply } from '../../../../../resp/internal.js';
import type { Budget } from '../../../../base/budget.js';
import { parseDouble } from '../../../../base/doubles.js';
import { type Integer, narrow, parseInteger } from '../../../../base/integers.js';
import { geoPrices } from '../../../../base/prices/types.js';
import { versionIf } from '../../../../base/versions.js';
import * as arg from '../../../../keyspace/command-api/argument-docs.js';
import { isWord } from '../../../../keyspace/command-api/arguments.js';
import { unlessRemoved } from '../../../../keyspace/command-api/event-rules.js';
import { commandRows } from '../../../../keyspace/command-api/rows.js';
import {
  type DataCommand,
  firstKey,
  type KeySpec,
  keywordKey,
  secondKey,
} from '../../../../keyspace/command-api/table.js';
import { type Point, pointOf } from '../../geo/points.js';
import { centroidOf } from '../../geo/polygon.js';
import {
  distance,
  type Extent,
  isWithin,
  roughDistance,
  roughLimit,
  type ScoreRange,
  type SearchArea,
  scoreRanges,
} from '../../geo/search-area.js';
import { type SortedSet, sortedSetType } from '../../sorted-set.js';
import type { Ranks } from '../bounds.js';
import { storeMembers } from '../replies.js';
import { parsePoint, parseUnit, parseVertices, unitArgument } from './arguments.js';
import { distanceText, pointReply } from './points.js';

const noRadius = errorReply('ERR need numeric radius');
const negativeRadius = errorReply('ERR radius cannot be negative');
const noWidth = errorReply('ERR need numeric width');
const noHeight = errorReply('ERR need numeric height');
const negativeSide = errorReply('ERR height or width cannot be negative');
const noMember = errorReply('ERR could not decode requested zset member');
const noCount = errorReply('ERR COUNT must be > 0');
const anyWithoutCount = errorReply('ERR the ANY argument requires COUNT argument');

/** The differences between the forms of the command. */
interface Form {
  /** Where the center is given: as a place or a member behind the key, or among the options. */
  readonly center: 'place' | 'member' | 'option';
  /** Where the results may go: to a key among the options, or always to the first one. */
  readonly target?: 'option' | 'first';
}

const forms = {
  georadius: { center: 'place', target: 'option' },
  georadius_ro: { center: 'place' },
  georadiusbymember: { center: 'member', target: 'option' },
  georadiusbymember_ro: { center: 'member' },
  geosearch: { center: 'option' },
  geosearchstore: { center: 'option', target: 'first' },
} as const satisfies Record<string, Form>;

type Scores = Pick<SortedSet, 'score'>;

interface Found {
  readonly member: Buffer;
  readonly score: number;
  readonly point: Point;
  /** From the center, in meters; 0 until it is computed. */
  distance: number;
}

interface Search {
  center: Point | undefined;
  /** A center was given, maybe as a member of a key that does not exist. */
  centerIs: 'place' | 'member' | 'centroid' | undefined;
  extent: Extent | undefined;
  /** In meters. */
  unit: number;
  order: 'asc' | 'desc' | undefined;
  /** 0: all. */
  count: number;
  isAny: boolean;
  withDistance: boolean;
  withHash: boolean;
  withPoint: boolean;
  target: Buffer | undefined;
  storesDistance: boolean;
}

type Measured = Pick<Search, 'unit'> & { readonly extent: Extent };

function parseCircle(radiusText: Buffer, unitText: Buffer): Measured | ErrorReply {
  const radius = parseDouble(radiusText);
  if (radius === undefined) return noRadius;
  if (radius < 0) return negativeRadius;
  const unit = parseUnit(unitText);
  return typeof unit === 'object' ? unit : { unit, extent: { radius: radius * unit } };
}

function parseBox(widthText: Buffer, heightText: Buffer, unitText: Buffer): Measured | ErrorReply {
  const width = parseDouble(widthText);
  if (width === undefined) return noWidth;
  const height = parseDouble(heightText);
  if (height === undefined) return noHeight;
  if (width < 0 || height < 0) return negativeSide;
  const unit = parseUnit(unitText);
  if (typeof unit === 'object') return unit;
  return { unit, extent: { width: width * unit, height: height * unit } };
}

function pointOfMember(set: Scores, member: Buffer): Point | ErrorReply {
  const score = set.score(member);
  return score === undefined ? noMember : pointOf(score);
}

/** When there is no set, any member is accepted. */
function parseSearch(
  budget: Budget,
  form: Form,
  args: readonly Buffer[],
  set: Scores | undefined,
): Search | ErrorReply {
  const search: Search = {
    center: undefined,
    centerIs: undefined,
    extent: undefined,
    unit: 1,
    order: undefined,
    count: 0,
    isAny: false,
    withDistance: false,
    withHash: false,
    withPoint: false,
    target: form.target === 'first' ? args[1] : undefined,
    storesDistance: false,
  };
  let start = form.target === 'first' ? 3 : 2;
  if (form.center !== 'option') {
    const isPlace = form.center === 'place';
    start = isPlace ? 6 : 5;
    if (isPlace || set !== undefined) {
      const center = isPlace
        ? parsePoint(args[2] as Buffer, args[3] as Buffer)
        : pointOfMember(set as Scores, args[2] as Buffer);
      if ('kind' in center) return center;
      const circle = parseCircle(args[start - 2] as Buffer, args[start - 1] as Buffer);
      if ('kind' in circle) return circle;
      Object.assign(search, { center, ...circle });
    }
  }
  for (let at = start; at < args.length;) {
    const isPolygon = form.center === 'option' && isWord(args[at]!, 'bypolygon');
    const taken =
      isPolygon && budget.features.redis88Commands
        ? parsePolygon(budget, search, args, at)
        : parseOption(search, form, args.slice(at, at + optionLengthMax), set);
    if (typeof taken === 'object') return taken;
    at += taken;
  }
  return refusalOf(search, form, args[0] as Buffer) ?? search;
}

/** Of BYBOX. */
const optionLengthMax = 4;

/** As `parseOption`. */
function parsePolygon(
  budget: Budget,
  search: Search,
  args: readonly Buffer[],
  at: number,
): number | ErrorReply {
  const hasOtherArea = search.centerIs !== 'centroid' && (search.centerIs ?? search.extent);
  if (hasOtherArea || at + 2 >= args.length) return errors.syntax;
  const vertices = parseVertices(args, at + 1);
  if ('kind' in vertices) return vertices;
  budget.spend(geoPrices.polygonVertex * vertices.length);
  search.centerIs = 'centroid';
  search.center = centroidOf(vertices);
  search.extent = { vertices };
  return 2 + 2 * vertices.length;
}

/** Reads the option that `args` begins with. Returns how many arguments it has. */
function parseOption(
  search: Search,
  form: Form,
  args: readonly Buffer[],
  set: Scores | undefined,
): number | ErrorReply {
  const [word, first, second, third] = args as [Buffer, ...(Buffer | undefined)[]];
  if (isWord(word, 'withdist')) search.withDistance = true;
  else if (isWord(word, 'withhash')) search.withHash = true;
  else if (isWord(word, 'withcoord')) search.withPoint = true;
  else if (isWord(word, 'any')) search.isAny = true;
  else if (isWord(word, 'asc')) search.order = 'asc';
  else if (isWord(word, 'desc')) search.order = 'desc';
  else if (isWord(word, 'storedist') && form.target === 'first') search.storesDistance = true;
  else if (first === undefined) return errors.syntax;
  else if (isWord(word, 'count')) {
    const count = parseInteger(first);
    if (count === undefined) return errors.notInteger;
    if (count <= 0) return noCount;
    search.count = Number(count);
    return 2;
  } else if (form.target === 'option' && storeWords.some((each) => isWord(word, each))) {
    search.target = first;
    search.storesDistance = isWord(word, 'storedist');
    return 2;
  } else if (form.center !== 'option' || search.centerIs === 'centroid') return errors.syntax;
  else if (isWord(word, 'frommember') && search.centerIs !== 'place') {
    search.centerIs = 'member';
    const center = set === undefined ? undefined : pointOfMember(set, first);
    if (center !== undefined && 'kind' in center) return center;
    search.center = center;
    return 2;
  } else if (second === undefined) return errors.syntax;
  else if (isWord(word, 'fromlonlat') && search.centerIs !== 'member') {
    const center = parsePoint(first, second);
    if ('kind' in center) return center;
    search.centerIs = 'place';
    search.center = center;
    return 3;
  } else if (isWord(word, 'byradius') && (search.extent === undefined || 'radius' in search.extent))
    return measure(search, parseCircle(first, second), 3);
  else if (
    isWord(word, 'bybox') &&
    third !== undefined &&
    (search.extent === undefined || 'width' in search.extent)
  )
    return measure(search, parseBox(first, second, third), 4);
  else return errors.syntax;
  return 1;
}

function measure(search: Search, given: Measured | ErrorReply, taken: number): number | ErrorReply {
  if ('kind' in given) return given;
  search.extent = given.extent;
  search.unit = given.unit;
  return taken;
}

/** The error when options do not fit together. */
function refusalOf(search: Search, form: Form, name: Buffer): ErrorReply | undefined {
  const hasDetails = search.withDistance || search.withHash || search.withPoint;
  if (search.target !== undefined && hasDetails) {
    const option = form.target === 'first' ? 'GEOSEARCHSTORE' : 'STORE option in GEORADIUS';
    return errorReply(
      `ERR ${option} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`,
    );
  }
  if (form.center === 'option') {
    const refuse = (choice: string): ErrorReply =>
      errorReply(`ERR exactly one of ${choice} can be specified for ${name.toString('latin1')}`);
    if (search.centerIs === undefined) return refuse('FROMMEMBER or FROMLONLAT');
    if (search.extent === undefined) return refuse('BYRADIUS and BYBOX');
  }
  return search.isAny && search.count === 0 ? anyWithoutCount : undefined;
}

/** A member, and where it is. */
const objectsOfFound = 2;

/** With `isAny` the first members that are met, otherwise all. */
function findPoints(set: SortedSet, area: SearchArea, { isAny, count }: Search): Found[] {
  const { budget } = set.data.owner;
  budget.spendFor('searchedArea', 1);
  const found: Found[] = [];
  const isEnough = (): boolean => isAny && found.length >= count;
  for (const range of scoreRanges(area)) {
    const { first, end } = ranksOf(set, range);
    if ('vertices' in area.extent) budget.spend((end - first) * area.extent.vertices.length);
    set.visit(first, end, (score, member) => {
      const point = pointOf(score);
      if (isWithin(area, point)) {
        budget.copy(member.length, objectsOfFound);
        found.push({ member: Buffer.from(member), score, point, distance: 0 });
      }
      return !isEnough();
    });
    if (isEnough()) break;
  }
  return found;
}

function ranksOf(set: SortedSet, { min, max }: ScoreRange): Ranks {
  const first = set.countBefore({ isAfter: (score) => score < min });
  return { first, end: set.countBefore({ isAfter: (score) => score < max }) };
}

/** A search with ANY is assumed to look at so many members for each one that it finds. */
const candidatesPerFound = 16;

/**
 * For a forecast: the ranks of the members that a search in this key would look at. Undefined for
 * other commands, and if `scores` does not know the member at the center.
 */
export function predictCandidates(
  set: SortedSet,
  scores: Scores,
  name: string,
  args: readonly Buffer[],
  key: Buffer,
): Ranks[] | undefined {
  if (!Object.hasOwn(forms, name)) return undefined;
  const form: Form = forms[name as keyof typeof forms];
  if (!args[form.target === 'first' ? 2 : 1]!.equals(key)) return undefined;
  const { budget } = set.data.owner;
  let candidates: Ranks[] | undefined;
  // An entry may be paused, and must not pay for this.
  budget.free(() => {
    const wanted = parseSearch(budget, form, args, scores);
    if ('kind' in wanted) return;
    const area = { center: wanted.center as Point, extent: wanted.extent as Extent };
    let left = wanted.isAny ? candidatesPerFound * wanted.count : Infinity;
    candidates = scoreRanges(area).map((range) => {
      const { first, end } = ranksOf(set, range);
      const count = Math.min(end - first, left);
      left -= count;
      return { first, end: first + count };
    });
  });
  return candidates;
}

/** The members that may be among the `count` nearest ones, by rough distances. */
function nearOnes(found: readonly Found[], center: Point, count: number): Found[] {
  const distances = Float64Array.from(found, ({ point }) => roughDistance(center, point));
  const limit = roughLimit(distances.toSorted()[count - 1] as number);
  return found.filter((_, at) => (distances[at] as number) <= limit);
}

function search(form: Form): DataCommand['run'] {
  return (keyspace, args): Reply => {
    const set = keyspace.read(args[form.target === 'first' ? 2 : 1] as Buffer, sortedSetType);
    if (set === null) return errors.wrongType;
    const wanted = parseSearch(keyspace.budget, form, args, set);
    if ('kind' in wanted) return wanted;
    const { target, unit, count, isAny } = wanted;
    const area = { center: wanted.center as Point, extent: wanted.extent as Extent };
    let found = set === undefined ? [] : findPoints(set, area, wanted);
    // With a limit, the client wants the nearest members.
    const order = wanted.order ?? (count > 0 && !isAny ? 'asc' : undefined);
    keyspace.budget.spend(keyspace.budget.prices.foundPlace * found.length);
    if (order === 'asc' && count > 0 && count < found.length) {
      found = nearOnes(found, area.center, count);
    }
    if (order !== undefined || wanted.withDistance || wanted.storesDistance) {
      for (const each of found) each.distance = distance(area.center, each.point);
    }
    if (order !== undefined) {
      const sign = order === 'asc' ? 1 : -1;
      found.sort((a, b) => sign * (a.distance - b.distance));
    }
    if (count > 0) found.length = Math.min(found.length, count);
    if (target === undefined) {
      const { withDistance, withHash, withPoint } = wanted;
      const details = [withDistance, withHash, withPoint].filter(Boolean).length;
      keyspace.budget.copy(0, 2 * details * found.length);
      return found.map((each) => foundReply(each, wanted));
    }
    const members = found.map((each) => {
      const { member, score } = each;
      return { member, score: wanted.storesDistance ? each.distance / unit : score };
    });
    return storeMembers(keyspace, target, members);
  };
}

function foundReply({ member, distance, score, point }: Found, search: Search): Reply {
  const details: Reply[] = [];
  if (search.withDistance) details.push(distanceText(distance / search.unit));
  if (search.withHash) details.push(wholeScore(score));
  if (search.withPoint) details.push(pointReply(point));
  return details.length === 0 ? member : [member, ...details];
}

/** A score that is beyond 64 bits becomes the lowest number, as in Redis. */
function wholeScore(score: number): Integer {
  const whole = Number.isFinite(score) ? narrow(BigInt(Math.trunc(score))) : undefined;
  return whole ?? -(2n ** 63n);
}

const storeWords = ['store', 'storedist'] as const;

/** The last of these words counts, whichever of the two it is. */
function storeKey(word: (typeof storeWords)[number], startFrom: number): KeySpec {
  const find = (args: readonly Buffer[]): readonly number[] => {
    let place = 0;
    for (let at = startFrom; at < args.length - 1; at++) {
      const option = args[at] as Buffer;
      if (!storeWords.some((each) => isWord(option, each))) continue;
      at++;
      place = isWord(option, word) ? at : 0;
    }
    return place === 0 ? [] : [place];
  };
  return keywordKey({ word: word.toUpperCase(), startFrom }, find, 'OW', 'update');
}

const complexity = 'O(log N + M) for N members in the sorted set, M in or near the area';

const readFacts = {
  flags: ['readonly'],
  keySpecs: [firstKey('RO', 'access')],
} as const;
const orderArgument: arg.Argument = arg.oneOfTokens('order', ['ASC', 'DESC'], arg.optional);

const detailArguments: readonly arg.Argument[] = [
  arg.token('WITHCOORD', arg.optional),
  arg.token('WITHDIST', arg.optional),
  arg.token('WITHHASH', arg.optional),
];

/** `since`: when ANY came to a command that is older. */
function countArgument(since?: string): arg.Argument {
  const facts = since === undefined ? arg.optional : { since, ...arg.optional };
  return arg.block(
    'count-block',
    [arg.integer('count', { token: 'COUNT' }), arg.token('ANY', facts)],
    arg.optional,
  );
}

/** The arguments of GEORADIUS and its variants. `since`: as for `countArgument`. */
function radiusArguments(center: readonly arg.Argument[], since?: string): arg.Argument[] {
  const options = [...detailArguments, countArgument(since), orderArgument];
  return [arg.key(), ...center, arg.double('radius'), unitArgument, ...options];
}

const pointArguments = [arg.double('longitude'), arg.double('latitude')];
const aroundPlaceArguments = radiusArguments(pointArguments, '6.2.0');
const aroundMemberArguments = radiusArguments([arg.string('member')]);

const storeArgument: arg.Argument = arg.oneOf(
  'store',
  [
    arg.key('storekey', { token: 'STORE', displayText: 'key', keySpecIndex: 1 }),
    arg.key('storedistkey', { token: 'STOREDIST', displayText: 'key', keySpecIndex: 2 }),
  ],
  arg.optional,
);

const aroundArgument: arg.Argument = arg.block('around', [
  arg.oneOf('from', [
    arg.string('member', { token: 'FROMMEMBER' }),
    arg.block('fromlonlat', pointArguments, {
      token: 'FROMLONLAT',
    }),
  ]),
  arg.oneOf('by', [
    arg.block('circle', [arg.double('radius', { token: 'BYRADIUS' }), unitArgument]),
    arg.block('box', [arg.double('width', { token: 'BYBOX' }), arg.double('height'), unitArgument]),
  ]),
]);

const polygonArgument: arg.Argument = arg.block('polygon', [
  arg.integer('num-vertices', { token: 'BYPOLYGON' }),
  arg.block('first', pointArguments),
  arg.block('others', pointArguments, arg.multiple),
]);

const areaArguments: readonly arg.Argument[] = [
  arg.oneOf('area', [aroundArgument, polygonArgument]),
  orderArgument,
  countArgument(),
];

export const geoSearches = commandRows({ group: 'geo', applyVersion: 3, complexity }, [
  {
    name: 'georadius',
    arity: -6,
    flags: ['write', 'denyoom'],
    arguments: [...aroundPlaceArguments, storeArgument],
    keySpecs: [firstKey('RO', 'access'), storeKey('store', 6), storeKey('storedist', 6)],
    since: '3.2.0',
    summary: 'Return or store the members in a circle around a place.',
    run: search(forms.georadius),
    keyEvents: unlessRemoved('georadiusstore'),
  },
  {
    ...readFacts,
    name: 'georadius_ro',
    arity: -6,
    arguments: aroundPlaceArguments,
    since: '3.2.10',
    summary: 'Return the members in a circle around a place.',
    run: search(forms.georadius_ro),
  },
  {
    name: 'georadiusbymember',
    arity: -5,
    flags: ['write', 'denyoom'],
    arguments: [...aroundMemberArguments, storeArgument],
    keySpecs: [firstKey('RO', 'access'), storeKey('store', 5), storeKey('storedist', 5)],
    since: '3.2.0',
    summary: 'Return or store the members in a circle around one of them.',
    run: search(forms.georadiusbymember),
    keyEvents: unlessRemoved('georadiusstore'),
  },
  {
    ...readFacts,
    name: 'georadiusbymember_ro',
    arity: -5,
    arguments: aroundMemberArguments,
    since: '3.2.10',
    summary: 'Return the members in a circle around one of them.',
    run: search(forms.georadiusbymember_ro),
  },
  {
    ...readFacts,
    name: 'geosearch',
    arity: -7,
    arguments: [arg.key(), ...areaArguments, ...detailArguments],
    since: '6.2.0',
    summary: 'Return the members in a circle, a box or a polygon.',
    run: search(forms.geosearch),
  },
  {
    name: 'geosearchstore',
    arity: -8,
    flags: ['write', 'denyoom'],
    arguments: [
      arg.key('destination'),
      arg.key('source', { keySpecIndex: 1 }),
      ...areaArguments,
      arg.token('STOREDIST', arg.optional),
    ],
    keySpecs: [firstKey('OW', 'update'), secondKey('RO', 'access')],
    since: '6.2.0',
    summary: 'Store the members in a circle, a box or a polygon.',
    applyVersionFor: (args) =>
      versionIf(
        args.some(
          (word, at) => at > 2 && isWord(word, 'bypolygon') && !isWord(args[at - 1]!, 'frommember'),
        ),
        'redis88Commands',
      ),
    run: search(forms.geosearchstore),
    keyEvents: unlessRemoved('geosearchstore'),
  },
]);
