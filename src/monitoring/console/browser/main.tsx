// The frame of the console: the login, the navigation and the current view.

import { render } from 'preact';
import { currentDatabase, currentRoute, linkTo, linkWith } from './route.js';
import { currentLogin, logIn, logOut } from './session.js';
import { Commands } from './views/commands.js';
import { History } from './views/history.js';
import { Indexes } from './views/indexes.js';
import { Keys } from './views/keys.js';
import { Login } from './views/login.js';
import { Memory } from './views/memory.js';
import { Streams } from './views/streams.js';

const views = Object.entries({ Keys, Commands, Indexes, Streams, History, Memory });
const databases = Array.from({ length: 32 }, (_, database) => database);

function Frame({ user }: { user: string }) {
  const { view } = currentRoute();
  const [current, View] = views.find(([title]) => title.toLowerCase() === view) ?? views[0]!;
  return (
    <>
      <header>
        <h1>Holt</h1>
        <nav aria-label="Views">
          {views.map(([title]) => (
            <a
              key={title}
              href={linkTo({ view: title.toLowerCase() })}
              aria-current={title === current}
            >
              {title}
            </a>
          ))}
          <a href="../">Dashboard</a>
        </nav>
        <label class="quiet">
          Database{' '}
          <select
            value={currentDatabase()}
            onChange={(event) => location.assign(linkTo({ view, db: event.currentTarget.value }))}
          >
            {databases.map((database) => (
              <option key={database}>{database}</option>
            ))}
          </select>
        </label>
        <span class="quiet">{user}</span>
        <button type="button" onClick={logOut}>
          Log out
        </button>
      </header>
      <main key={currentDatabase()}>
        {/* The command box keeps its output and its connection while another view is shown. */}
        <Commands isShown={View === Commands} />
        {View !== Commands && <View isShown />}
      </main>
    </>
  );
}

async function show(): Promise<void> {
  const { token } = currentRoute();
  let error: Error | undefined;
  if (token !== undefined) {
    history.replaceState(null, '', linkWith({ token: undefined }));
    error = await logIn({ token }).catch((refusal) => refusal);
  }
  const login = currentLogin();
  const page = login ? <Frame key={login.user} user={login.user} /> : <Login error={error} />;
  render(page, document.getElementById('root')!);
}

addEventListener('hashchange', show);
addEventListener('storage', show);
show();
