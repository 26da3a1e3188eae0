// Who may do what. See README.md.

export { mayChangeUsers } from './administrators.js';
export { CommandRights, type NamedCommand } from './command-rights.js';
export { hashedRules, nameProblem, rulesProblem, userLimits } from './rules.js';
export {
  changeUser,
  defaultUser,
  hashOf,
  isHash,
  newUser,
  parseKeyRule,
  type User,
  type UserGrant,
} from './user.js';
export { isOfRequirepass, restoredUsersName, usersForBackup } from './user-backup.js';
export {
  byName,
  changeBetween,
  findUser,
  type ListChange,
  type ListedUser,
  withChange,
} from './user-list.js';
export { databasesText, userFlags, userText } from './user-text.js';
export { KnownUser, mayRun, permissionsOf, Users } from './users.js';
