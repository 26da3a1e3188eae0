// Configures the AWS SDK, and gives each request a deadline, retries and an error without secrets.
//
// The SDK's own retries do not cover a response that breaks off, or credentials that have expired.

import { setTimeout as sleep } from 'node:timers/promises';
import type { S3Client, S3ClientConfig } from '@aws-sdk/client-s3';
import { loadS3 } from './libraries.js';
import { ObjectStoreError } from './object-store.js';

export interface Timing {
  /** A connection that is silent for this long has failed. */
  readonly idleMs: number;
  /** The pause after the first failure. It doubles with each further one. */
  readonly backoffMs: number;
}

export type Request<Result> = (
  client: S3Client,
  options: { abortSignal: AbortSignal },
) => Promise<Result>;

interface SdkError extends NodeJS.ErrnoException {
  readonly $metadata?: { readonly httpStatusCode?: number; readonly clockSkewCorrected?: true };
  readonly $response?: { readonly headers?: Readonly<Record<string, string>> };
  readonly Region?: string;
}

const attemptsDefault = 10;
const timeoutsMax = 3;
const backoffMsMax = 20_000;
const slowestBytesPerMs = 16;
const timerMsMax = 2 ** 31 - 1;
const redirectsMax = 2;
/**
 * Node.js gives each address of a host but the last only 250 ms. A distant endpoint whose last
 * address is IPv6 could then never be reached from a host that has only IPv4.
 */
const agentOptions = { autoSelectFamilyAttemptTimeout: 2500 };

const staleCredentials = /^(ExpiredToken|InvalidToken|TokenRefreshRequired|InvalidAccessKeyId)/;
const temporary = /^(RequestTimeout|BadDigest|IncompleteBody|ConditionalRequest|XAmzContentSHA256)/;

export function statusOf(error: unknown): number | undefined {
  return (error as SdkError).$metadata?.httpStatusCode;
}

export class S3Connection {
  #config: S3ClientConfig;
  readonly #timing: Timing;
  readonly #attempts: number;
  readonly #secrets = new Set<string>();
  #client: S3Client;
  /**
   * Whether credentials were ever loaded. If not, they are probably not configured, and a request
   * fails at once. Afterwards, a failure to renew them is retried.
   */
  #hadCredentials = false;

  static async open(timing: Timing): Promise<S3Connection> {
    const { env } = process;
    const found = new (loadS3().S3Client)().config;
    const endpoint = await found.serviceConfiguredEndpoint?.();
    if (endpoint && !(/^https?:\/\/[^@?]+$/i.test(endpoint) && URL.canParse(endpoint))) {
      throw new ObjectStoreError(
        'failed',
        'The S3 endpoint (AWS_ENDPOINT_URL or endpoint_url) must have the form ' +
          'https://host[:port], without credentials',
      );
    }
    const region =
      env.AWS_REGION || env.AWS_DEFAULT_REGION || (await found.region().catch(() => 'us-east-1'));
    const config = {
      region,
      ...(endpoint && { endpoint, forcePathStyle: env.AWS_S3_FORCE_PATH_STYLE !== 'false' }),
      // Many providers reject the SDK's default checksums. Uploads have Content-MD5 instead.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      expectContinueHeader: false,
      maxAttempts: 1,
      requestHandler: {
        connectionTimeout: timing.idleMs / 4,
        socketTimeout: timing.idleMs,
        httpAgent: agentOptions,
        httpsAgent: agentOptions,
      },
      // Makes a new client read the credentials file again, which is how `send` renews them.
      ignoreCache: true,
    } as const;
    return new S3Connection(config, timing);
  }

  private constructor(config: S3ClientConfig, timing: Timing) {
    const attempts = Number(process.env.AWS_MAX_ATTEMPTS);
    this.#attempts = attempts >= 1 ? attempts : attemptsDefault;
    this.#config = config;
    this.#timing = timing;
    this.#client = this.#newClient();
  }

  /**
   * `what` follows "Cannot" in the error message, as in `read "s3://bucket/key"`. `byteLength` is
   * the size of the transfer, and extends the deadline of each attempt.
   */
  async send<Result>(
    what: string,
    request: Request<Result>,
    { byteLength = 0, attempts = this.#attempts } = {},
  ): Promise<Result> {
    const { idleMs, backoffMs } = this.#timing;
    const deadlineMs = Math.min(2 * idleMs + byteLength / slowestBytesPerMs, timerMsMax);
    let timeouts = 0;
    let redirects = 0;
    let hasRenewed = false;
    for (let attempt = 1; ; attempt += 1) {
      const { region } = this.#config;
      try {
        return await this.#attempt(request, deadlineMs);
      } catch (caught) {
        if (caught instanceof ObjectStoreError) throw caught;
        const error = caught as SdkError;
        const bucketRegion = regionNamedBy(error);
        if (bucketRegion !== undefined && bucketRegion !== region && redirects < redirectsMax) {
          redirects += 1;
          this.#moveTo(bucketRegion);
          // A redirect does not count as an attempt.
          attempt -= 1;
          continue;
        }
        let isRetried = this.#hadCredentials && isTemporary(error);
        if (isRetried && isTimeout(error)) {
          timeouts += 1;
          isRetried = timeouts < timeoutsMax;
        }
        if (!hasRenewed && mayHaveStaleCredentials(error)) {
          hasRenewed = true;
          this.#client = this.#newClient();
          isRetried = true;
        }
        if (!isRetried || attempt >= attempts) throw this.#failure(what, error, attempt);
      }
      const pauseMs = Math.min(backoffMs * 2 ** (attempt - 1), backoffMsMax);
      const jitter = 0.5 + Math.random();
      await sleep(pauseMs * jitter);
    }
  }

  /**
   * Changes the region for all later requests. If the SDK followed the redirects, it would send
   * each request, with its body, first to the wrong region and then to the right one.
   */
  #moveTo(region: string): void {
    if (region === this.#config.region) return;
    this.#config = { ...this.#config, region };
    this.#client = this.#newClient();
  }

  #newClient(): S3Client {
    return new (loadS3().S3Client)({ ...this.#config });
  }

  async #attempt<Result>(request: Request<Result>, deadlineMs: number): Promise<Result> {
    const client = this.#client;
    const controller = new AbortController();
    let timer: NodeJS.Timeout | undefined;
    // The signal alone would not end the wait for credentials.
    const deadline = new Promise<never>((_, reject) => {
      timer = setTimeout(() => {
        reject(Object.assign(new Error('timed out'), { name: 'TimeoutError' }));
        controller.abort();
      }, deadlineMs);
    });
    const response = this.#authenticate(client).then(() =>
      request(client, { abortSignal: controller.signal }),
    );
    return Promise.race([response, deadline]).finally(() => clearTimeout(timer));
  }

  async #authenticate(client: S3Client): Promise<void> {
    const { secretAccessKey, sessionToken } = await client.config.credentials().catch((error) => {
      // The error's message is left out: it may quote the secrets from a `credential_process`.
      const detail = statusOf(error) === undefined ? error.code : error.name;
      throw new Error(
        `no AWS credentials could be loaded${detail === undefined ? '' : ` (${detail})`}. Set ` +
          'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or check the profile or role',
      );
    });
    this.#hadCredentials = true;
    for (const secret of [secretAccessKey, sessionToken]) if (secret) this.#secrets.add(secret);
  }

  #failure(what: string, error: SdkError, attempts: number): ObjectStoreError {
    let reason = reasonOf(error);
    for (const secret of this.#secrets) reason = reason.replaceAll(secret, '(redacted)');
    const { endpoint, region } = this.#config;
    return new ObjectStoreError(
      error.name === 'NoSuchKey' ? 'missing' : 'failed',
      `Cannot ${what} at ${endpoint ?? `Amazon S3 in ${region}`}` +
        `${attempts > 1 ? ` after ${attempts} attempts` : ''}: ${reason.slice(0, 500)}`,
    );
  }
}

/** The region of the bucket, if the request may have failed because it was meant for another. */
function regionNamedBy(error: SdkError): string | undefined {
  if (![301, 307, 400].includes(statusOf(error) ?? 0)) return undefined;
  const region = error.$response?.headers?.['x-amz-bucket-region'] ?? error.Region;
  // The region becomes part of a host name, so a response must not be able to put anything there.
  return region !== undefined && /^[a-z0-9-]{1,63}$/i.test(region) ? region : undefined;
}

function mayHaveStaleCredentials(error: SdkError): boolean {
  if (staleCredentials.test(error.name)) return true;
  // The response to HEAD has no body, and so no error code that would name the cause.
  const status = statusOf(error);
  return (status === 400 || status === 403) && !('Code' in error);
}

/** The code is checked because the SDK also reports a reset connection as a `TimeoutError`. */
function isTimeout({ name, code }: SdkError): boolean {
  return name === 'TimeoutError' && (code === undefined || code === 'ETIMEDOUT');
}

function isTemporary(error: SdkError): boolean {
  const status = statusOf(error);
  if (status === undefined) return !/CERT|SSL|EPROTO|UNABLE_TO_VERIFY/.test(error.code ?? '');
  if (temporary.test(error.name) || error.$metadata?.clockSkewCorrected) return true;
  // With a status below 300, the response has failed after its header, for example by breaking off.
  // 501 (not implemented) and 507 (storage full) would only be repeated.
  return status < 300 || status === 429 || (status >= 500 && status !== 501 && status !== 507);
}

function reasonOf(error: SdkError): string {
  if (isTimeout(error)) return 'the request timed out';
  const status = statusOf(error);
  const message = error.message.split('\n')[0] || String(error.code);
  if (status === undefined) return message;
  if ('Code' in error) return `${error.name} (HTTP ${status}): ${message}`;
  return status < 300 ? 'the response is incomplete, or not from an S3 service' : `HTTP ${status}`;
}
