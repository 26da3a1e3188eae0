// What the accounts of the bank must say. Transfers only move money, so half of one changes the
// sum. Each also raises a count of its teller, which shows one that is lost or doubled.

export const openingBalance = 1000;

/** What a teller has heard of its transfers. */
export interface Tally {
  readonly countKey: string;
  readonly acknowledged: number;
  /** They may have taken effect, or may still. */
  readonly uncertain: number;
}

/** `balances`: of all accounts at one moment. Undefined when they are right. */
export function faultOfBalances(balances: readonly unknown[]): string | undefined {
  const isNumber = (each: unknown): boolean => typeof each === 'string' && /^-?\d+$/.test(each);
  if (!balances.every(isNumber)) return `an account is no number: ${JSON.stringify(balances)}`;
  const sum = balances.reduce((total: number, each) => total + Number(each), 0);
  const wanted = openingBalance * balances.length;
  return sum === wanted ? undefined : `the sum is ${sum}, not ${wanted}: ${balances.join(' ')}`;
}

/** `contents`: the accounts and the counts, while no teller works. */
export function faultsOfBooks(
  contents: ReadonlyMap<string, string>,
  accounts: readonly string[],
  tallies: readonly Tally[],
): string[] {
  const ofCounts = tallies.map(({ countKey, acknowledged, uncertain }) => {
    const count = Number(contents.get(countKey) ?? 0);
    if (count >= acknowledged && count <= acknowledged + uncertain) return undefined;
    return `${countKey} is ${count}, after ${acknowledged} transfers and ${uncertain} uncertain`;
  });
  const ofSum = faultOfBalances(accounts.map((account) => contents.get(account)));
  return [ofSum, ...ofCounts].filter((fault) => fault !== undefined);
}
