// Random commands on points, for tests that compare: near each other and on the whole map, now and
// then a mistake.

import type { SeededRandom } from '../machine-fixture.js';

const units = ['m', 'km', 'KM', 'ft', 'mi'];
const mistakes = ['x', '', 'nan', '-1', '200', 'ASC', 'COUNT', '1e400'];

export function randomGeoCommand(random: SeededRandom, keys: readonly string[]): string[] {
  const command = wellFormed(random, keys);
  const mischief = random.below(30);
  if (mischief === 0 && command.length > 1) command.pop();
  else if (mischief === 1) command.push(random.pick(['x', 'ANY', 'WITHDIST', 'STORE']));
  else if (mischief === 2) command[2 + random.below(command.length - 1)] = random.pick(mistakes);
  return command;
}

function place(random: SeededRandom): [string, string] {
  const fraction = (): number => random.below(1e6) / 1e6;
  switch (random.below(8)) {
    case 0:
      // The edges of the map. Equal distances would be in any order.
      return random.pick([
        [random.pick(['180', '-180', '0']), (170 * fraction() - 85).toFixed(6)],
        [(360 * fraction() - 180).toFixed(6), random.pick(['85.05112878', '-85.05112878', '0'])],
      ]);
    case 1:
    case 2:
      return [(360 * fraction() - 180).toFixed(6), (170 * fraction() - 85).toFixed(6)];
    default:
      return [(13 + fraction()).toFixed(6), (52 + fraction()).toFixed(6)];
  }
}

function wellFormed(random: SeededRandom, keys: readonly string[]): string[] {
  const key = random.pick(keys);
  const member = (): string => `m${random.below(random.pick([5, 50, 500]))}`;
  const size = (): string =>
    String(random.below(1000) * random.pick([0.001, 0.1, 1, 1, 10, 100, 10_000]));
  const unit = random.pick(units);
  const circle = [size(), unit];
  const order = random.pick([['ASC'], ['DESC']]);
  const some = (make: () => string[], limit: number): string[] =>
    Array.from({ length: 1 + random.below(limit) }, make).flat();
  const details = random.pick([[], ['WITHDIST'], ['WITHCOORD', 'WITHDIST', 'WITHHASH']]);
  const limit = random.pick([[], [], ['COUNT', '3'], ['COUNT', '5', 'ANY']]);
  const from = random.pick([
    ['FROMMEMBER', member()],
    ['FROMLONLAT', ...place(random)],
  ]);
  const by = random.pick([
    ['BYRADIUS', ...circle],
    ['BYBOX', size(), size(), unit],
  ]);
  switch (random.below(14)) {
    case 0:
      return ['GEOPOS', key, ...some(() => [member()], 4)];
    case 1:
      return ['GEOHASH', key, ...some(() => [member()], 4)];
    case 2:
    case 3:
      return ['GEODIST', key, member(), member(), ...random.pick([[], [unit]])];
    case 4:
    case 5:
    case 6:
      return ['GEOSEARCH', key, ...from, ...by, ...details, ...order, ...limit];
    case 7:
      return ['GEOSEARCHSTORE', random.pick(keys), key, ...from, ...by, ...order, ...limit];
    case 8:
      return [
        random.pick(['GEORADIUS', 'GEORADIUS_RO']),
        key,
        ...place(random),
        ...circle,
        ...details,
        ...order,
      ];
    case 9:
      return [
        random.pick(['GEORADIUSBYMEMBER', 'GEORADIUSBYMEMBER_RO']),
        key,
        member(),
        ...circle,
        ...details,
        ...order,
        ...limit,
      ];
    case 10:
      return ['GEORADIUS', key, ...place(random), ...circle, 'STORE', random.pick(keys)];
    default: {
      const options = random.pick([[], [], ['NX'], ['XX'], ['CH']]);
      const points = some(() => [...place(random), member()], random.pick([3, 40]));
      return ['GEOADD', key, ...options, ...points];
    }
  }
}
