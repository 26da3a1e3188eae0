// Sends one case of waits.bench.ts and discards the replies. It is a process of its own, so that
// reading 100 MB does not delay the client that measures.

import { once } from 'node:events';
import net from 'node:net';
import { cases } from './cases.js';
import { encode } from './encode.js';

const [port, name] = process.argv.slice(2) as [string, string];
const request = encode([...cases[name]!.commands(), ['QUIT']]);
process.send!('ready');
await once(process, 'message');
const socket = net.connect(Number(port), '127.0.0.1');
socket.resume().write(request);
await once(socket, 'close');
process.send!(socket.bytesRead);
process.disconnect!();
