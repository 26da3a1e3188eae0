// A server that speaks the Redis protocol with `holt/resp`, and knows PING, SET and GET.
//
//   node dist/examples/resp-server.js 7000      and in a second terminal:   redis-cli -p 7000

import net from 'node:net';
import {
  errorReply,
  okReply,
  type Reply,
  ReplyBuffer,
  RequestParser,
  simpleString,
} from 'holt/resp';

const values = new Map<string, Buffer>();

function execute([name, key, value]: readonly Buffer[]): Reply {
  const command = String(name).toUpperCase();
  if (command === 'PING') return simpleString('PONG');
  if (command === 'GET' && key !== undefined) return values.get(key.toString('latin1')) ?? null;
  if (command === 'SET' && key !== undefined && value !== undefined) {
    // An argument is a view of the received bytes, and would keep all of them in memory.
    values.set(key.toString('latin1'), Buffer.from(value));
    return okReply;
  }
  return errorReply('ERR unknown command, or too few arguments');
}

const server = net.createServer((socket) => {
  const parser = new RequestParser();
  const replies = new ReplyBuffer();
  // Until then, the parser accepts only requests that are as short as AUTH.
  parser.authenticated = true;
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk: Buffer) => {
    parser.feed(chunk);
    for (let command = parser.next(); command !== undefined; command = parser.next()) {
      replies.append(execute(command), 2);
    }
    if (parser.error !== undefined) replies.append(errorReply(`ERR ${parser.error}`), 2);
    for (const piece of replies.take()) socket.write(piece);
    if (parser.error !== undefined) socket.destroySoon();
  });
});

server.listen(Number(process.argv[2] ?? 7000), '127.0.0.1', () => {
  console.log(`listening on port ${(server.address() as net.AddressInfo).port}`);
});
