// Passes accepted sockets to another thread.
//
// Node.js 20 cannot transfer a socket to a worker and has no `dup`. So the descriptor goes over a
// Unix socket (SCM_RIGHTS), with the bindings that `node:cluster` uses between processes. Each
// thread then closes only its own descriptor.

import { randomUUID } from 'node:crypto';
import net from 'node:net';
import { nodeDescriptors } from '../../raft/internal.js';

/** What Node.js keeps in `socket._handle`. */
export interface SocketHandle {
  readonly fd: number;
  readStop(): void;
  close(): void;
}

interface WriteRequest {
  oncomplete(status: number): void;
}

interface Pipe {
  pendingHandle: SocketHandle | undefined;
  open(descriptor: number): number;
  writeUtf8String(request: WriteRequest, text: string, handle: SocketHandle): number;
}

interface Bindings {
  readonly Pipe: new (type: number) => Pipe;
  readonly constants: { readonly IPC: number };
  readonly WriteWrap: new () => WriteRequest;
}

/** Other processes can see the path, so the receiver proves itself with the token. */
export interface PassingAddress {
  readonly path: string;
  readonly token: string;
}

export const canPassSockets = process.platform === 'linux';

function bindings(): Bindings {
  if (!canPassSockets) throw new Error('it needs Linux');
  const { binding } = process as unknown as { binding(name: string): Bindings };
  return { ...binding('stream_wrap'), ...binding('pipe_wrap') };
}

export class SocketSender {
  readonly #bindings = bindings();
  readonly #pipe = new this.#bindings.Pipe(this.#bindings.constants.IPC);

  /** `invite` makes the other thread call `receiveSockets`. Rejects where this is unsupported. */
  static async open(invite: (address: PassingAddress) => Promise<void>): Promise<SocketSender> {
    const sender = new SocketSender();
    const address = { path: `\0holt-${randomUUID()}`, token: randomUUID() };
    const strangers = new Set<net.Socket>();
    const server = net.createServer();
    try {
      const socket = await new Promise<net.Socket>((resolve, reject) => {
        server.on('error', reject).listen(address.path, () => invite(address).catch(reject));
        server.on('connection', (each) => {
          strangers.add(each.on('error', () => each.destroy()));
          each.once('data', (token) => String(token) === address.token && resolve(each));
        });
      });
      strangers.delete(socket);
      // An accepted handle cannot send descriptors, so a second one shares its descriptor. Neither
      // may ever be closed.
      const { _handle: handle } = socket as unknown as { _handle: SocketHandle };
      handle.readStop();
      if (sender.#pipe.open(handle.fd) !== 0) throw new Error('cannot open the Unix socket');
      return sender;
    } finally {
      server.close();
      for (const each of strangers) each.destroy();
    }
  }

  /** Closes `handle` in any case. */
  send(id: number, handle: SocketHandle, onFailed: () => void): void {
    const request = new this.#bindings.WriteWrap();
    // Both threads have a descriptor for a moment.
    nodeDescriptors.count(1);
    request.oncomplete = (status) => {
      handle.close();
      nodeDescriptors.count(-1);
      if (status !== 0) onFailed();
    };
    const status = this.#pipe.writeUtf8String(request, `${id}`, handle);
    if (status !== 0) request.oncomplete(status);
  }
}

/** `onHandle` gets no handle when the process has no descriptor left. */
export function receiveSockets(
  { path, token }: PassingAddress,
  onHandle: (id: number, handle: SocketHandle | undefined) => void,
): Promise<void> {
  const { Pipe, constants } = bindings();
  const pipe = new Pipe(constants.IPC);
  const buffer = Buffer.alloc(64);
  // Linux ends a read after each message that carries a descriptor.
  const callback = (length: number): boolean => {
    const handle = pipe.pendingHandle;
    pipe.pendingHandle = undefined;
    onHandle(Number(buffer.toString('latin1', 0, length)), handle);
    return true;
  };
  const options = { handle: pipe, manualStart: true, onread: { buffer, callback } };
  const socket = new net.Socket(options as net.SocketConstructorOpts);
  return new Promise((resolve, reject) => {
    socket.on('error', reject).connect(path, () => socket.write(token, () => resolve()));
  });
}
