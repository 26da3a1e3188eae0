// Stops a server that was started by npm: `npx holt server`, or a script of a package.json.
//
// npm puts a shell between itself and the program, and sends SIGTERM to that shell only. The shell
// ends without telling the server, which would keep running. So the server checks whether its
// parent is still the original one.

/**
 * A script that runs only `holt`. A program that is started with `&` is meant to outlive its shell.
 */
const foregroundScript = /^(npx )?'?holt'?( [^&;|]*)?$/;

const pollMs = 250;

/**
 * Calls `onGone` once, when npm or its shell has ended. Does nothing unless npm runs this program.
 */
export function watchNpmParent(onGone: () => void): void {
  if (!foregroundScript.test(process.env.npm_lifecycle_script ?? '')) return;
  const parent = process.ppid;
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    onGone();
  }, pollMs);
  timer.unref();
}
