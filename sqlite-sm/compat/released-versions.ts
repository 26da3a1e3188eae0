// Released names of apply versions. Holt's own code asks for features (`base/versions.ts`).

export const undividedApplyVersion = 3;
export const correctedApplyVersion = 4;
export const usersApplyVersion = 5;
export const roundsApplyVersion = 6;
export const recordBudgetApplyVersion = 7;
export const redis88FixesApplyVersion = 13;
