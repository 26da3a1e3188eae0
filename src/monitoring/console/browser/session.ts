// The login, and the requests that carry it. It is not a cookie, which the browser would also send
// to every other port of the host.

interface Login {
  readonly id: string;
  readonly user: string;
}

const storageKey = `holt-login ${location.pathname}`;

export function currentLogin(): Login | undefined {
  return JSON.parse(localStorage.getItem(storageKey) ?? 'null') ?? undefined;
}

function storeLogin(login: Login | null): void {
  localStorage.setItem(storageKey, JSON.stringify(login));
  // The browser tells only the other tabs.
  dispatchEvent(new Event('storage'));
}

/** Rejects with the server's explanation. */
export async function post(path: string, init: RequestInit = {}): Promise<Response> {
  const id = currentLogin()?.id ?? '';
  const address = new URL(path, location.origin + location.pathname);
  const request = { ...init, method: 'POST', headers: { 'holt-login': id } };
  const response = await fetch(address, request).catch(() => {
    throw new Error(init.signal?.aborted ? 'Stopped.' : 'The server does not answer.');
  });
  if (response.ok) return response;
  if (response.status === 401 && path !== 'login' && currentLogin()?.id === id) storeLogin(null);
  throw new Error((await response.text()).trim());
}

export async function logIn(form: Record<string, string>): Promise<void> {
  const response = await post('login', { body: new URLSearchParams(form) });
  storeLogin({ id: (await response.text()).trim(), user: form.user || 'default' });
}

export async function logOut(): Promise<void> {
  await Promise.allSettled([post('logout')]);
  storeLogin(null);
}
