// ACL SETUSER, DELUSER and LOAD. Users are state of the cluster, so the metadata group changes
// them. The reply comes when the change is made and this server knows it.

import { errorReply, okReply, type Reply } from '../../../resp/internal.js';
import {
  hasSpaceForUsers,
  replacingUsers,
  tooManyUsers,
  type UsersChanged,
  type UsersStep,
} from '../../metadata/index.js';
import {
  changeUser,
  hashedRules,
  nameProblem,
  newUser,
  rulesProblem,
  type User,
} from '../../users/index.js';
import { exposureProblem } from '../acl/exposure.js';
import { readUserFile } from '../acl/user-file.js';
import { auditOf } from '../audit.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { waitForAnswer } from './holt-cluster.js';
import type { Block, Blocking } from './table.js';

const defaultName = 'default';

/** Makes the step of a change, or says what is wrong with it. */
type ReadChange = (context: ServerContext, args: readonly Buffer[]) => UsersStep | string;

const readSetuser: ReadChange = (context, args) => {
  const { users, settings } = context;
  const [name, ...rules] = args.slice(2).map((arg) => arg.toString('latin1')) as [string];
  const user = users.find(name)?.user ?? newUser(name);
  const problem = nameProblem(name) ?? rulesProblem(user, rules, users.commands);
  if (problem !== undefined) return problem;
  const hashed = hashedRules(rules);
  const changes = [{ name, rules: hashed }];
  return (
    exposureProblem(changeUser(user, hashed), settings.values.bind) ?? {
      kind: 'changeUsers',
      first: firstUser(context),
      changes,
    }
  );
};

const readDeluser: ReadChange = (context, args) => {
  const names = args.slice(2).map((arg) => arg.toString('latin1'));
  if (names.includes(defaultName)) return "The 'default' user cannot be removed";
  return {
    kind: 'changeUsers',
    first: firstUser(context),
    // No user has another name.
    changes: names.filter((name) => nameProblem(name) === undefined).map((name) => ({ name })),
  };
};

const readLoad: ReadChange = (context) => {
  const { aclfile, bind } = context.settings.values;
  if (aclfile === '') {
    return (
      'This Redis instance is not configured to use an ACL file: ' +
      'start the server with --aclfile, or use ACL SETUSER'
    );
  }
  const read = readUserFile(aclfile, bind, context.users.commands);
  if ('problem' in read) {
    return `${read.problem}. WARNING: ACL errors detected, no change to the users was made`;
  }
  for (const warning of read.warnings) context.cluster.warn?.(warning);
  return replacingUsers(firstUser(context), read.users);
};

/** As it has been until now, so that nobody is locked out and nobody gets more. */
function firstUser({ users }: ServerContext): User {
  return users.default.user;
}

function blockOnChange(read: ReadChange, replyTo: (made: UsersChanged) => Reply): Block {
  return (context, session, args): Blocking | Reply => {
    const made = read(context, args);
    // The metadata group would refuse it, too, if it fits a message at all.
    const step = typeof made === 'string' || hasSpaceForUsers([], made) ? made : tooManyUsers;
    if (typeof step === 'string') {
      const refusal = errorReply(`ERR ${step}`);
      auditOf(context, session, args)(refusal);
      return refusal;
    }
    return waitForAnswer(context, session, args, step, (value) => replyTo(value as UsersChanged));
  };
}

export const setUser = blockOnChange(readSetuser, () => okReply);
export const removeUsers = blockOnChange(readDeluser, ({ removedUsers = 0 }) => removedUsers);
/** Replaces all users by those of the file. If it does not name `default`, that one stays. */
export const loadUsers = blockOnChange(readLoad, () => okReply);

/** CONFIG SET requirepass, once the cluster has users. */
export function setDefaultPassword(
  context: ServerContext,
  session: Session,
  args: readonly Buffer[],
  password: string,
  onDone: () => void,
): Blocking {
  // Options are decoded as UTF-8, but rules have one character per byte.
  const bytes = Buffer.from(password).toString('latin1');
  const rules = password === '' ? ['nopass'] : ['resetpass', `>${bytes}`];
  const step = {
    kind: 'changeUsers',
    first: firstUser(context),
    changes: [{ name: defaultName, rules: hashedRules(rules) }],
  } as const;
  return waitForAnswer(context, session, args, step, () => {
    onDone();
    return okReply;
  });
}
