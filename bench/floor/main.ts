// The floor: the least that Node.js needs for Holt's guarantees while nothing fails. It is a
// yardstick, not a store.
//
//   node dist/bench/floor/main.js DIRECTORY PORT
//
// Three processes on loopback. The first leads forever and serves SET and GET at PORT. A SET is
// answered when its entry, with a checksum, is on the disks of two; a GET after a question to one
// follower. The processes speak TLS, and all keep the values in memory. There are no elections,
// checks, expiry, statistics, SQLite or snapshots: Holt's cost beyond this program is the price of
// those, and of its own layers.

import { follow } from './follower.js';
import { lead } from './leader.js';
import { openLog } from './log.js';

const [directory, port, replica = '0'] = process.argv.slice(2) as [string, string, string?];
const writeLog = openLog(`${directory}/log-${replica}`);
if (replica === '0') await lead(Number(port), writeLog);
else follow(Number(port) + Number(replica), writeLog);
