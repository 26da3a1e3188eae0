// Scripts of simulated clients. In a history each is a command of its own: `RELEASE {1}u1 3`.
//
// The model of linearizability knows what those do that work on registers (`u…`,
// `checkers/model/scripts.ts`). Those that write down what comes of chance, time and the order of
// tables (`v…`) must come to the same on all replicas, and that is all that is known of them. So must
// a function whose library has a variable of its own. Clients load the library now and then.

import { isOfHalf, logInAsDefault, logInAsHalf } from './half-user.js';
import type { Requests } from './requests.js';

const library = `#!lua name=simulated
  local calls = 0
  redis.register_function('TALLY', function(keys, args)
    calls = calls + 1
    redis.call('RPUSH', keys[1], args[1], calls, math.random(1e9), redis.call('TIME')[2])
    redis.call('LTRIM', keys[1], -60, -1)
    return redis.call('LLEN', keys[1])
  end)`;

export const loadLibrary = ['FUNCTION', 'LOAD', 'REPLACE', library];

interface Script {
  readonly source: string;
  readonly keyCount: number;
  readonly isRead?: true;
  /**
   * It runs for a user who may only use one of its two keys, and declares that one. It gets both
   * among its arguments.
   */
  readonly isOfHalf?: true;
}

/** What `FAIL` ends with. */
const failure = 'FAILED';

const scripts: Readonly<Record<string, Script>> = {
  /** Deletes a lock if it is the client's own. */
  RELEASE: {
    keyCount: 1,
    source: `if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
      return 0`,
  },
  /** Counts up to a limit. */
  COUNT: {
    keyCount: 1,
    source: `if tonumber(redis.call('GET', KEYS[1]) or 0) >= tonumber(ARGV[1]) then return -1 end
      return redis.call('INCR', KEYS[1])`,
  },
  /** The value of a key goes to the other, which must not be there. */
  HANDOVER: {
    keyCount: 2,
    source: `local value = redis.call('GET', KEYS[1])
      if not value or redis.call('EXISTS', KEYS[2]) == 1 then return 0 end
      redis.call('SET', KEYS[2], value)
      return redis.call('DEL', KEYS[1])`,
  },
  /** As COPY with REPLACE, of a key of any type. */
  RESTORED: {
    keyCount: 2,
    source: `local value = redis.call('DUMP', KEYS[1])
      if not value then return 0 end
      redis.call('RESTORE', KEYS[2], 0, value, 'REPLACE')
      return 1`,
  },
  /** Writes, and is undone; as well the times of the fields of `expiring-fields.ts`. */
  FAIL: {
    keyCount: 2,
    source: `redis.call('SET', KEYS[1], ARGV[1]) redis.call('DEL', KEYS[2])
      local hash = KEYS[1]:match('{.*}') .. 'x'
      redis.pcall('HPEXPIRE', hash, 1, 'FIELDS', 1, 'e')
      redis.pcall('HPERSIST', hash, 'FIELDS', 1, 'fe')
      error({err = '${failure}'})`,
  },
  /** Sets one of the two keys: what that of the other does would be another thing. */
  CONFINED: {
    keyCount: 1,
    isOfHalf: true,
    source: `local refused = 0
      for at = 1, 2 do
        local reply = redis.pcall('SET', ARGV[at], ARGV[3])
        if reply.err and not reply.err:find('ACL failure') then return reply end
        if reply.err then refused = refused + 1 end
      end
      return refused`,
  },
  /** Reads one of the two. */
  GLIMPSE: {
    keyCount: 1,
    isOfHalf: true,
    isRead: true,
    source: `local found = {}
      for at = 1, 2 do
        local value = redis.pcall('GET', ARGV[at])
        if type(value) ~= 'table' then found[#found + 1] = value end
      end
      return found`,
  },
  BOTH: {
    keyCount: 2,
    isRead: true,
    source: `cjson.encode_number_precision(3) math.randomseed(7)
      return {redis.call('GET', KEYS[1]), redis.call('GET', KEYS[2])}`,
  },
  NOTE: {
    keyCount: 1,
    source: `local function note(...) redis.call('RPUSH', KEYS[1], ...) end
      local names = {}
      for name in pairs({a = 1, [2] = 2, [ARGV[1]] = 3, [{}] = 4, [tostring] = 5, b = 6}) do
        names[#names + 1] = tostring(name)
      end
      note(math.random(1e9), math.random(), redis.call('TIME')[2], unpack(names))
      note(cjson.encode({1 / 3, {x = 1, y = 2, [ARGV[1]] = 3}}), cmsgpack.pack(0 / 0))
      note(redis.call('DBSIZE'), redis.call('RANDOMKEY') or '', unpack(redis.call('KEYS', '*')))
      local calls = 0
      pcall(table.sort, names, function() calls = calls + 1 return calls % 3 > 0 end)
      note(calls, unpack(names))
      redis.call('LTRIM', KEYS[1], -60, -1)
      return redis.call('LLEN', KEYS[1])`,
  },
};

export function isScript([name]: readonly string[]): boolean {
  return name === 'TALLY' || Object.hasOwn(scripts, name!);
}

export function requestsForScript([name, ...args]: readonly string[]): Requests {
  if (name === 'TALLY') return { words: [['FCALL', name, '1', ...args]], replyAt: 0 };
  const { source, keyCount, isRead, ...script } = scripts[name!]!;
  const command = isRead === true ? 'EVAL_RO' : 'EVAL';
  if (script.isOfHalf === true) {
    const own = args.slice(0, 2).filter(isOfHalf);
    const words = [logInAsHalf, [command, source, '1', ...own, ...args], logInAsDefault];
    return { words, replyAt: 1 };
  }
  const words = [[command, source, String(keyCount), ...args]];
  return { words, replyAt: 0, toReply: (answer) => (isFailure(answer) ? failure : answer) };
}

/** The error that is the answer of `FAIL`. */
export function isFailure(answer: unknown): boolean {
  return answer instanceof Error && answer.message.startsWith(`${failure} `);
}

/** NOTE calls DBSIZE, so it is undone at a base port when its group has only some of the slots. */
export function isRefusedCount([name]: readonly string[], error: string): boolean {
  return name === 'NOTE' && error.startsWith('-ERR DBSIZE in a script would cover only');
}
