// `holt members`: shows the members of a group and its leader. Members are changed by `holt
// cluster`.
//
// --connect may name any member: it leads to the leader.

import type { Argv } from 'yargs';
import type { Access, AdminReply } from '../cluster/index.js';
import { AdminError, ask, askLeader } from '../cluster/index.js';
import { type Address, parseAddress } from '../options/index.js';
import { type AccessArguments, accessOf } from '../tooling/access.js';
import { flag } from '../tooling/arguments.js';
import { findReplica, groupOption, replicaOptions } from '../tooling/find-server.js';
import { fieldsOf } from '../tooling/reply-fields.js';
import { table } from '../tooling/table.js';

interface ConnectArguments extends AccessArguments {
  readonly connect: string;
  readonly json: boolean;
}

/** As `members list --json` prints them. */
export interface ListedMember {
  readonly id: string;
  readonly server: number;
  /** `host:port` for clients. */
  readonly address: string;
  readonly role: string;
  /** Null when the server that was asked does not know it. */
  readonly match: number | null;
  readonly lag: number | null;
  readonly linked: boolean;
}

export function membersCommands(command: Argv): Argv {
  return command
    .options({ ...replicaOptions, group: groupOption })
    .option('json', flag('Print JSON'))
    .command(
      'list',
      'Show the members, and how much of the log each has',
      (list) => list,
      (args) => listMembers(findReplica(args, { effect: 'reads' }, args.group)),
    )
    .command(
      'transfer-leader [member]',
      'Make another voter the leader: by default the most up-to-date one',
      (transfer) =>
        transfer.positional('member', {
          type: 'string',
          describe: 'Id of the replica, or number of its server',
        }),
      (args) => transferLeader(findReplica(args, { effect: 'changes' }, args.group), args.member),
    )
    .demandCommand(1, 'Give a command: list or transfer-leader');
}

// ------------------------------------------------------------------------------ list

async function listMembers(args: ConnectArguments): Promise<void> {
  const { members, isLeaders } = await askForMembers(requireAddress(args.connect), accessOf(args));
  const lines = args.json ? [JSON.stringify(members, undefined, 2)] : memberLines(members);
  process.stdout.write(`${lines.join('\n')}\n`);
  if (!isLeaders) {
    process.stderr.write('holt: the leader does not answer. This is what another server knows\n');
  }
}

/** Asks the leader, or, if it cannot be reached, the given server. */
async function askForMembers(
  address: Address,
  access: Access,
): Promise<{ readonly members: readonly ListedMember[]; readonly isLeaders: boolean }> {
  const members = await listAt(address, access);
  const leader = members.find(({ role }) => role === 'leader');
  const isAsked = leader?.match !== null && leader?.match !== undefined;
  if (leader === undefined || isAsked) return { members, isLeaders: isAsked };
  try {
    return { members: await listAt(requireAddress(leader.address), access), isLeaders: true };
  } catch (error) {
    if (!(error instanceof AdminError)) throw error;
    return { members, isLeaders: false };
  }
}

async function listAt(address: Address, access: Access): Promise<ListedMember[]> {
  return readMembers(await ask(address, access, ['HOLT', 'MEMBERS', 'LIST']));
}

/** Reads the reply to HOLT MEMBERS LIST in RESP2, where a map is a list of names and values. */
export function readMembers(reply: AdminReply): ListedMember[] {
  return (reply as readonly AdminReply[]).map((row) => {
    const { linked, ...fields } = fieldsOf(row);
    return { ...fields, linked: linked === 1 } as ListedMember;
  });
}

export function memberLines(members: readonly ListedMember[]): string[] {
  return table([
    ['server', 'role', 'address', 'match', 'lag', 'linked', 'id'],
    ...members.map(({ server, role, address, match, lag, linked, id }) => [
      String(server),
      role,
      address,
      match === null ? '-' : String(match),
      lag === null ? '-' : String(lag),
      linked ? 'yes' : 'no',
      id,
    ]),
  ]);
}

// ------------------------------------------------------------------------------ changes

async function transferLeader(args: ConnectArguments, successor?: string): Promise<void> {
  const address = requireAddress(args.connect);
  const access = accessOf(args);
  const { members } = await askForMembers(address, access);
  const leader = members.find(({ role }) => role === 'leader');
  const others = members.filter((member) => member !== leader).map((member) => member.address);
  const addresses = [leader?.address, args.connect, ...others].flatMap((text) =>
    text === undefined ? [] : [requireAddress(text)],
  );
  const words = ['HOLT', 'MEMBERS', 'TRANSFER-LEADER'];
  if (successor !== undefined) words.push(successor);
  const answer = await askLeader(addresses, access, words);
  if ('refusal' in answer) throw answer.refusal;
  const fields = fieldsOf(answer.reply);
  process.stdout.write(`${args.json ? JSON.stringify(fields) : changeLine(fields)}\n`);
}

function changeLine({ server, id }: Record<string, AdminReply>): string {
  return `server ${server} (${id}) leads`;
}

// ------------------------------------------------------------------------------ arguments

export function requireAddress(text: string): Address {
  const address = parseAddress(text);
  if (address !== undefined) return address;
  throw new AdminError(`"${text}" is not host:port`);
}
