// Runs programs that nest as deeply as they may, in a process with a smaller stack than servers
// have. Each must end as Lua says. An exhausted stack of JavaScript would end every replica.

import {
  BudgetError,
  Closure,
  compile,
  Heap,
  LuaError,
  LuaSyntaxError,
  Machine,
  makeGlobals,
  measureOf,
  stringMetatable,
} from '../../lua/index.js';

/** `before` and `after` around a 1, `count` times. */
function around(count: number, before: string, after: string): string {
  return `${before.repeat(count)}1${after.repeat(count)}`;
}

/** Evaluates an expression in the innermost of many calls by `pcall`. */
function nested(before: string, expression: string): string {
  return `${before} local function f(n) if n == 0 then return ${expression} end
    local _, value = pcall(f, n - 1) return value end return f(185)`;
}

const deepTable = 'local t = {} local c = t for i = 1, 495 do c[1] = {} c = c[1] end';

const programs = [
  `return ${around(190, '(', ')')}`,
  `return ${around(190, '{', '}')}`,
  `return ${around(90, 'function() return ', ' end')}`,
  `return ${'- '.repeat(190)}1`,
  `return ${'1 .. '.repeat(190)}1`,
  `return ${'1 + '.repeat(50_000)}1`,
  `return ${'nil or '.repeat(50_000)}1`,
  `local t = {} t.a = t return t${'.a'.repeat(50_000)}`,
  nested('', '1'),
  nested(deepTable, '#cjson.encode(t)'),
  nested("local s = ('['):rep(495) .. (']'):rep(495)", '#cjson.decode(s)'),
  nested("local s = ('\\145'):rep(495) .. '\\1'", '#cmsgpack.unpack(s)'),
  nested("local s = 'return ' .. ('('):rep(185) .. '1' .. (')'):rep(185)", 'loadstring(s)()'),
  nested('', "('a'):rep(190):find(('a?'):rep(190))"),
  'local function f() return pcall(f) end return f()',
  'local m = {} m.__index = function(t, k) return t[k + 1] end return setmetatable({}, m)[1]',
  `local function f(n) if n == 0 then return 'x' end
    return (('a'):gsub('a', function() return f(n - 1) end)) end return f(300)`,
];

const globals = makeGlobals({});
for (const program of programs) {
  const heap = new Heap({ steps: 10_000_000, bytes: 2 ** 27 });
  const machine = new Machine({
    heap,
    globals,
    stringMetatable,
    chooseSeed: () => 1,
    host: undefined,
  });
  heap.measure = measureOf(machine);
  try {
    machine.call(new Closure(compile(program, '@program'), []), []);
  } catch (error) {
    const isOfLua = [LuaError, LuaSyntaxError, BudgetError].some((type) => error instanceof type);
    if (!isOfLua) throw new Error(`${program.slice(0, 200)}: ${String(error)}`);
  }
}
process.stdout.write('done\n');
