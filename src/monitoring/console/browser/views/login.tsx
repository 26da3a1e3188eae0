// Asks for a user and a password.

import { useState } from 'preact/hooks';
import { focus, Problem, submitted } from '../parts.js';
import { logIn } from '../session.js';

export function Login({ error }: { error: Error | undefined }) {
  const [refusal, setRefusal] = useState<Error>();
  return (
    <main>
      <form class="box fields login" onSubmit={submitted((form) => logIn(form).catch(setRefusal))}>
        <h1>Holt console</h1>
        <label>
          User <input name="user" placeholder="default" autocomplete="username" />
        </label>
        <label>
          Password{' '}
          <input
            name="password"
            type="password"
            autocomplete="current-password"
            required
            ref={focus}
          />
        </label>
        <Problem error={refusal ?? error} />
        <button type="submit">Log in</button>
        <p class="quiet">
          If the server has no password, open the address that <code>holt console</code> prints.
        </p>
      </form>
    </main>
  );
}
