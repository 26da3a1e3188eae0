// The variables with which tests run npm to install Holt.

/** What npm has told the tests is not meant for others. */
export function npmEnvironment(): NodeJS.ProcessEnv {
  const isOfTests = (name: string): boolean => /^npm_(lifecycle|package|command)/.test(name);
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !isOfTests(name)));
}
