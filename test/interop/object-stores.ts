// S3-compatible servers on loopback, and a proxy that injects faults.

import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { eventually } from './eventually.js';
import { freeBasePorts } from './free-ports.js';
import { runProgram } from './run-program.js';
import { StartedProgram } from './started-program.js';

export const accessKey = 'test-access-key';
export const secretKey = 'test-secret-8c1f27d9';

/** `.ci/common` installs them. */
export const tool = (name: string): string =>
  resolve(import.meta.dirname, '../../../node_modules/.cache/object-stores/bin', name);

/** Nothing is inherited, so that no test can reach a real bucket or use the machine's role. */
export function awsEnvironment(port: number): NodeJS.ProcessEnv {
  return {
    PATH: process.env.PATH,
    AWS_ENDPOINT_URL: `http://127.0.0.1:${port}`,
    AWS_ACCESS_KEY_ID: accessKey,
    AWS_SECRET_ACCESS_KEY: secretKey,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: '/dev/null',
    AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
  };
}

/** An independent client. The server is `store:`. */
export function rclone(port: number, ...args: string[]) {
  const environment = {
    ...awsEnvironment(port),
    RCLONE_CONFIG: '/dev/null',
    RCLONE_CONFIG_STORE_TYPE: 's3',
    RCLONE_CONFIG_STORE_PROVIDER: 'Other',
    RCLONE_CONFIG_STORE_ENDPOINT: `http://127.0.0.1:${port}`,
    RCLONE_CONFIG_STORE_ACCESS_KEY_ID: accessKey,
    RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY: secretKey,
  };
  return runProgram(tool('rclone'), args, { environment });
}

/** It has one bucket, `bucket`. */
export interface S3Server {
  readonly port: number;
  readonly program: StartedProgram;
}

export async function startS3Server(
  kind: 'SeaweedFS' | 'rclone',
  directory: string,
): Promise<S3Server> {
  const port = (await freeBasePorts(1))[0]!;
  fs.mkdirSync(directory);
  const command = (kind === 'rclone' ? rcloneCommand : seaweedCommand)(port, directory);
  const env = { ...awsEnvironment(port), HOME: directory };
  const program = new StartedProgram(command, { env, cwd: directory });
  try {
    await eventually(`${kind} listens`, async () =>
      (await fetch(`http://127.0.0.1:${port}`)).text(),
    );
    await eventually(
      'the bucket exists',
      async () => (await rclone(port, 'mkdir', 'store:bucket')).code === 0,
    );
  } catch (error) {
    await program.stop();
    throw error;
  }
  return { port, program };
}

function rcloneCommand(port: number, directory: string): string[] {
  const options = [`--addr=127.0.0.1:${port}`, `--auth-key=${accessKey},${secretKey}`];
  return [tool('rclone'), 'serve', 's3', '--config=/dev/null', ...options, directory];
}

/** It takes its keys from the environment. Its gRPC ports are 10000 above the others. */
function seaweedCommand(port: number, directory: string): string[] {
  return [
    tool('weed'),
    'server',
    `-dir=${directory}`,
    '-ip=127.0.0.1',
    '-ip.bind=127.0.0.1',
    '-master.telemetry=false',
    '-master.peers=none',
    '-master.volumeSizeLimitMB=1024',
    '-volume.max=50',
    '-s3',
    `-s3.port=${port}`,
    '-s3.port.iceberg=0',
    `-master.port=${port + 1}`,
    `-volume.port=${port + 2}`,
    `-filer.port=${port + 3}`,
    `-s3.localSocket=${join(directory, 's3.sock')}`,
    `-filer.localSocket=${join(directory, 'filer.sock')}`,
  ];
}

/** `lose`, `cut` and `stall` affect the response, after the server has executed the request. */
export type Fault =
  | 'reset'
  | 'hang'
  | 'corrupt'
  | 'lose'
  | 'cut'
  | 'stall'
  | { readonly status: number; readonly body: string; readonly headers?: http.OutgoingHttpHeaders };

export function s3Error(status: number, code: string, message = 'injected'): Fault {
  return { status, body: `<Error><Code>${code}</Code><Message>${message}</Message></Error>` };
}

export class FaultProxy {
  target = 0;
  /** `line` is the method and the URL. */
  fault: (
    line: string,
    headers: http.IncomingHttpHeaders,
  ) => Fault | false | Promise<Fault | false> = () => false;
  readonly #server = http.createServer((request, response) => {
    this.#serve(request, response).catch(() => response.destroy());
  });

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  async listen(): Promise<void> {
    await once(this.#server.listen((await freeBasePorts(1))[0], '127.0.0.1'), 'listening');
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  async #serve(request: http.IncomingMessage, response: http.ServerResponse): Promise<unknown> {
    const { method, url: path, headers } = request;
    const body = await buffer(request);
    const fault = await this.fault(`${method} ${path}`, headers);
    if (typeof fault === 'object')
      return response.writeHead(fault.status, fault.headers).end(fault.body);
    if (fault === 'reset') return response.destroy();
    if (fault === 'hang') return undefined;
    if (fault === 'corrupt') body[0]! ^= 1;
    const sent = http.request({
      host: '127.0.0.1',
      port: this.target,
      method,
      path,
      headers,
      agent: false,
    });
    sent.on('error', () => response.destroy());
    const [answer] = (await once(sent.end(body), 'response')) as [http.IncomingMessage];
    const bytes = await buffer(answer);
    if (fault === 'lose') return response.destroy();
    response.writeHead(answer.statusCode!, answer.headers);
    if ((fault !== 'cut' && fault !== 'stall') || bytes.length === 0) return response.end(bytes);
    return response.write(
      bytes.subarray(0, bytes.length / 2),
      () => fault === 'cut' && response.destroy(),
    );
  }
}
