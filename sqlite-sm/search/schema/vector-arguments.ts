// What follows VECTOR in a schema: `algorithm count name value …`.

import { Arguments, badArguments, outOfBounds } from '../base/arguments.js';
import { shown } from '../base/bytes.js';
import { SearchError } from '../base/errors.js';
import type { VectorField } from './definition.js';

type Attributes = Pick<
  VectorField,
  'algorithm' | 'elementType' | 'dimensions' | 'metric' | 'settings' | 'vamana'
>;

const dimensionsMax = 32_768;
const algorithms = ['FLAT', 'HNSW', 'SVS-VAMANA'] as const;
const compressions = ['LVQ8', 'LVQ4', 'LVQ4x4', 'LVQ4x8', 'LeanVec4x8', 'LeanVec8x8'];
const elementTypes = ['FLOAT32', 'FLOAT64', 'FLOAT16', 'BFLOAT16', 'INT8', 'UINT8'] as const;
const metrics = ['L2', 'IP', 'COSINE'] as const;

const settingsByAlgorithm = {
  FLAT: ['INITIAL_CAP', 'BLOCK_SIZE'],
  HNSW: ['INITIAL_CAP', 'BLOCK_SIZE', 'M', 'EF_CONSTRUCTION', 'EF_RUNTIME', 'EPSILON'],
  'SVS-VAMANA': [
    'COMPRESSION',
    'CONSTRUCTION_WINDOW_SIZE',
    'EPSILON',
    'GRAPH_MAX_DEGREE',
    'REDUCE',
    'SEARCH_WINDOW_SIZE',
    'TRAINING_THRESHOLD',
  ],
};

export function readVectorAttributes(args: Arguments): Attributes {
  const algorithm = choose(args, 'vector similarity algorithm', algorithms);
  const list = args.list('vector similarity number of parameters');
  if (list.length % 2 !== 0) {
    throw new SearchError(
      'Bad number of arguments for vector similarity index: ' +
        `got ${list.length} but expected even number`,
    );
  }
  const pairs = new Arguments(list);
  const subject = `vector similarity ${algorithm} index`;
  let elementType: Attributes['elementType'] | undefined;
  let dimensions: number | undefined;
  let metric: Attributes['metric'] | undefined;
  let compression: string | undefined;
  const settings: Record<string, number> = {};
  while (!pairs.isAtEnd) {
    const name = pairs.take(subject).toUpperCase();
    const option = `${subject} \`${shown(name)}\``;
    if (name === 'TYPE') elementType = choose(pairs, option, elementTypes);
    else if (name === 'DIM') dimensions = pairs.integer(option, 1, dimensionsMax);
    else if (name === 'DISTANCE_METRIC') metric = choose(pairs, option, metrics);
    else if (!settingsByAlgorithm[algorithm].includes(name)) {
      throw badArguments(`algorithm ${algorithm}`, shown(name));
    } else if (name === 'EPSILON') settings[name] = readEpsilon(pairs, option);
    else if (name === 'COMPRESSION') compression = choose(pairs, option, compressions);
    else settings[name] = pairs.integer(option, name === 'INITIAL_CAP' ? 0 : 1);
  }
  const missing = (name: string) =>
    new SearchError(
      'Missing mandatory parameter: ' +
        `cannot create ${algorithm} index without specifying ${name} argument`,
    );
  if (elementType === undefined) throw missing('TYPE');
  if (dimensions === undefined) throw missing('DIM');
  if (metric === undefined) throw missing('DISTANCE_METRIC');
  if (algorithm !== 'SVS-VAMANA') return { algorithm, elementType, dimensions, metric, settings };
  return {
    algorithm: 'HNSW',
    elementType,
    dimensions,
    metric,
    ...fromVamana(settings, compression),
  };
}

/** The lowest layer of an HNSW graph has twice `M` links. Its vectors always have 8 bits. */
function fromVamana(given: Attributes['settings'], compression: string | undefined) {
  for (const name of compression === undefined ? ['TRAINING_THRESHOLD', 'REDUCE'] : []) {
    if (name in given) throw badArguments(name, 'It needs COMPRESSION');
  }
  const { GRAPH_MAX_DEGREE = 32, CONSTRUCTION_WINDOW_SIZE = 200, SEARCH_WINDOW_SIZE } = given;
  const settings = {
    M: Math.ceil(GRAPH_MAX_DEGREE / 2),
    EF_CONSTRUCTION: CONSTRUCTION_WINDOW_SIZE,
    ...(SEARCH_WINDOW_SIZE && { EF_RUNTIME: SEARCH_WINDOW_SIZE }),
  };
  const vamana = { ...given, GRAPH_MAX_DEGREE, CONSTRUCTION_WINDOW_SIZE };
  return { settings, vamana: { ...vamana, ...(compression && { COMPRESSION: compression }) } };
}

function choose<Name extends string>(
  args: Arguments,
  option: string,
  names: readonly Name[],
): Name {
  const name = names.find((each) => args.accept(each.toUpperCase()));
  if (name === undefined) throw badArguments(option, `Expected one of ${names.join(', ')}`);
  return name;
}

function readEpsilon(args: Arguments, option: string): number {
  const epsilon = args.number(option);
  if (epsilon <= 0 || !Number.isFinite(epsilon)) throw outOfBounds(option);
  return epsilon;
}
