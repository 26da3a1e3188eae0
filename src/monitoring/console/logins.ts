// Who is logged in to the console. A login lasts only while its secret would still be accepted.

import { hashOf, type KnownUser } from '../../users/index.js';
import type { AccessRules } from '../http-access.js';
import { type HttpAnswer, textAnswer } from '../http-answer.js';
import { newSecret } from './token.js';
import type { Tunnel } from './tunnel.js';

export interface Login {
  user: KnownUser;
  /** Undefined for the token. */
  readonly passwordHash: string | undefined;
  readonly endMs: number;
  /** The least recently used comes first. */
  readonly tunnels: Map<string, Tunnel>;
}

type Rules = Pick<AccessRules, 'users' | 'onWrongPassword'>;

const lifeMs = 12 * 3600_000;
const loginsPerUserMax = 32;
/** Wrong passwords from one address within `failureWindowMs`. */
const failuresMax = 10;
const failureWindowMs = 60_000;

const wrongToken = textAnswer(401, 'This token is not valid. Run `holt console` again, or log in.');
const wrongPassword = textAnswer(401, 'The user name or the password is wrong.');
const tooManyFailures = textAnswer(429, 'Too many wrong passwords. Try again in a minute.', {
  'retry-after': '60',
});

export class Logins {
  readonly #token: string;
  readonly #monotonicMs: () => number;
  readonly #byId = new Map<string, Login>();
  readonly #failures = new Map<string, number>();
  #failuresEndMs = 0;

  constructor(token: string, monotonicMs: () => number) {
    this.#token = token;
    this.#monotonicMs = monotonicMs;
  }

  /** `form` has `token`, or `user` and `password`. A good answer has the id of the login. */
  logIn(form: URLSearchParams, address: string, { users, onWrongPassword }: Rules): HttpAnswer {
    const field = (name: string): Buffer => Buffer.from(form.get(name) ?? '');
    if (form.has('token')) {
      // The time for comparing hashes reveals nothing about the token.
      const isRight = hashOf(field('token')) === hashOf(Buffer.from(this.#token));
      return isRight && users.default.needsNoPassword ? this.#add(users.default) : wrongToken;
    }
    if (this.#monotonicMs() >= this.#failuresEndMs) this.#failures.clear();
    const failures = this.#failures.get(address) ?? 0;
    if (failures >= failuresMax) return tooManyFailures;
    const name = field('user').toString('latin1') || 'default';
    const user = users.find(name);
    if (user?.accepts(field('password')) && !user.needsNoPassword) {
      return this.#add(user, hashOf(field('password')));
    }
    if (this.#failures.size === 0) this.#failuresEndMs = this.#monotonicMs() + failureWindowMs;
    this.#failures.set(address, failures + 1);
    onWrongPassword(name);
    return wrongPassword;
  }

  find(id: string, users: Rules['users']): Login | undefined {
    const login = this.#byId.get(id);
    if (login === undefined) return undefined;
    const user = users.find(login.user.user.name);
    if (user === undefined || !isAccepted(login, user) || this.#monotonicMs() >= login.endMs) {
      this.end(id);
      return undefined;
    }
    login.user = user;
    return login;
  }

  end(id: string): void {
    for (const tunnel of this.#byId.get(id)?.tunnels.values() ?? []) tunnel.destroy();
    this.#byId.delete(id);
  }

  endAll(): void {
    for (const id of this.#byId.keys()) this.end(id);
  }

  #add(user: KnownUser, passwordHash?: string): HttpAnswer {
    const nowMs = this.#monotonicMs();
    for (const [id, { endMs }] of this.#byId) if (nowMs >= endMs) this.end(id);
    const own = [...this.#byId].filter(([, login]) => login.user.user.name === user.user.name);
    if (own.length >= loginsPerUserMax) this.end(own[0]![0]);
    const id = newSecret();
    this.#byId.set(id, { user, passwordHash, endMs: nowMs + lifeMs, tunnels: new Map() });
    return textAnswer(200, id);
  }
}

function isAccepted({ user: earlier, passwordHash }: Login, now: KnownUser): boolean {
  if (passwordHash === undefined) return now.needsNoPassword;
  return now.succeeds(earlier) && now.user.isOn && now.user.passwords.includes(passwordHash);
}
