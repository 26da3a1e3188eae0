// Tests name apply versions by these numbers, so that a mistake in the table of features fails them.

export const elementsApplyVersion = 2;
export const singleShardApplyVersion = 3;
export const correctedApplyVersion = 4;
export const usersApplyVersion = 5;
export const alignedApplyVersion = 5;
export const twoPhaseApplyVersion = 6;
export const recordBudgetApplyVersion = 7;
export const redis8ApplyVersion = 7;
export const fullCostApplyVersion = 8;
export const lateChangesApplyVersion = 9;
export const layoutFixesApplyVersion = 10;
export const redis88ApplyVersion = 11;
export const importApplyVersion = 12;
export const redis88FixesApplyVersion = 13;
