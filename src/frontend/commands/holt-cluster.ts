// HOLT CLUSTER: shows the cluster and changes it. Any server accepts these commands and passes them
// on to the leader of the metadata group.

import { type ErrorReply, errorReply, type Reply, wrongArity } from '../../../resp/internal.js';
import { slotCount } from '../../../sqlite-sm/internal.js';
import { type Answer, type ClusterRequest, isChange } from '../../metadata/index.js';
import { mayRun } from '../../users/index.js';
import { auditOf } from '../audit.js';
import type { Session } from '../connection/session.js';
import type { ServerContext } from '../server-context.js';
import { unknownSubcommand } from './containers.js';
import { type Blocking, lowerCase } from './table.js';
import { untilOutcome } from './when-settled.js';

/** Its `length` is the number of words that the subcommand takes. */
type Verb = (...numbers: number[]) => ClusterRequest;

const verbs: Readonly<Record<string, Verb>> = {
  status: () => ({ kind: 'status' }),
  diagnose: () => ({ kind: 'status', problems: { mayReadKeys: false } }),
  capacity: () => ({ kind: 'capacity' }),
  create: (groups, replicas) => ({ kind: 'create', groups, replicas }),
  'add-group': (replicas) => ({ kind: 'addGroup', replicas }),
  'remove-group': (group) => ({ kind: 'removeGroup', group }),
  'add-replica': (group, server) => ({ kind: 'addReplica', group, server, isLearner: false }),
  'add-learner': (group, server) => ({ kind: 'addReplica', group, server, isLearner: true }),
  'remove-replica': (group, server) => ({ kind: 'removeReplica', group, server }),
  'move-replica': (group, from, to) => ({ kind: 'moveReplica', group, from, to }),
  'remove-server': (server) => ({ kind: 'removeServer', server }),
  drain: (server) => ({ kind: 'drainServer', server, isDrained: true }),
  undrain: (server) => ({ kind: 'drainServer', server, isDrained: false }),
  'set-replicas': (replicas) => ({ kind: 'setReplicas', replicas }),
  rebalance: () => ({ kind: 'rebalance' }),
  'move-slots': (group, first, last) => ({ kind: 'moveSlots', group, slots: [[first, last]] }),
  'spread-slots': () => ({ kind: 'spreadSlots' }),
  'leave-out': (group, entry) => ({ kind: 'leaveOut', group, entry }),
  'pause-moves': () => ({ kind: 'pauseMoves', arePaused: true }),
  'resume-moves': () => ({ kind: 'pauseMoves', arePaused: false }),
};

/** These take numbers from 0, and all others from 1. */
const verbsWithZero = ['set-replicas', 'move-slots'];

export const clusterHelp = [
  'CLUSTER STATUS',
  '    Return servers, groups and replicas as JSON.',
  'CLUSTER DIAGNOSE',
  '    As STATUS, but also ask all servers, and add each problem with its remedy.',
  'CLUSTER CAPACITY',
  '    Return the threads, data size, maxmemory and usable disk space of this server as JSON.',
  'CLUSTER CREATE <groups> <replicas>',
  '    Make the first groups, which share all slots, with so many replicas each.',
  'CLUSTER ADD-GROUP <replicas>',
  '    Add a group, which gets its share of the slots.',
  'CLUSTER REMOVE-GROUP <group>',
  '    Move the slots of a group to the others, and then remove it.',
  'CLUSTER ADD-REPLICA <group> <server>',
  '    Place a replica of a group on a server, or make its learner a voter.',
  'CLUSTER ADD-LEARNER <group> <server>',
  '    Place a replica on a server that receives the log and does not vote.',
  'CLUSTER REMOVE-REPLICA <group> <server>',
  '    Remove the replica of a group from a server.',
  'CLUSTER MOVE-REPLICA <group> <from> <to>',
  '    Move a replica of a group from one server to another.',
  'CLUSTER REMOVE-SERVER <server>',
  '    Move the replicas of a server to others, and then remove the server.',
  'CLUSTER DRAIN <server>',
  '    Move the replicas of a server to others. It gets none until it is undrained.',
  'CLUSTER UNDRAIN <server>',
  '    Let a drained server have replicas again.',
  'CLUSTER SET-REPLICAS <replicas>',
  '    Add replicas to any group with fewer voters than this, now and later. 0: add none.',
  'CLUSTER REBALANCE',
  '    Move replicas to servers that have fewer.',
  'CLUSTER MOVE-SLOTS <group> <first> <last>',
  '    Move slots to a group, with their keys.',
  'CLUSTER SPREAD-SLOTS',
  '    Move slots so that all groups have the same number.',
  'CLUSTER SCALE <revision> [<subcommand> [<argument> ...] ...]',
  '    If STATUS still has this revision, rebalance the replicas and make these changes together:',
  '    ADD-GROUP, REMOVE-GROUP, REMOVE-SERVER, and either MOVE-SLOTS or SPREAD-SLOTS.',
  'CLUSTER PAUSE-MOVES',
  '    Move no slots until RESUME-MOVES.',
  'CLUSTER RESUME-MOVES',
  '    Continue to move slots.',
  'CLUSTER LEAVE-OUT <group> <entry>',
  '    Never execute the command at which all replicas of a group wait.',
  'CLUSTER DRY-RUN <subcommand> [<argument> ...]',
  '    Return what one of these changes would move as JSON, and change nothing.',
];

const answerMs = 15_000;
const noAnswer = errorReply('UNCERTAIN No answer yet: see HOLT CLUSTER STATUS');

export function blockOnCluster(
  context: ServerContext,
  session: Session,
  args: readonly Buffer[],
): Blocking | ErrorReply {
  const request = parseClusterRequest(args.slice(2));
  if ('text' in request) return request;
  return waitForAnswer(context, session, args, withRightsOf(session, request));
}

/** As on the dashboard, keys are shown to a user who could see them in SLOWLOG GET. */
export function mayReadKeys(session: Session): boolean {
  return mayRun(session, 'slowlog|get');
}

function withRightsOf(session: Session, request: ClusterRequest): ClusterRequest {
  if (request.kind !== 'status' || request.problems === undefined) return request;
  return { ...request, problems: { mayReadKeys: mayReadKeys(session) } };
}

/**
 * `replyTo` makes the reply when it is done. By default it is what the metadata group has answered.
 */
export function waitForAnswer(
  context: ServerContext,
  session: Session,
  args: readonly Buffer[],
  request: ClusterRequest,
  replyTo?: (value: unknown) => Reply,
): Blocking {
  let reply: Reply | undefined;
  const audit = isChange(request) ? auditOf(context, session, args) : undefined;
  context.cluster.ask(request, (answer) => {
    const isToldHere = answer.kind === 'done' && replyTo !== undefined;
    reply = isToldHere ? replyTo(answer.value) : clusterReply(answer);
    audit?.(reply);
    context.blocked.check();
  });
  // It does not depend on the groups of this server.
  return { ...untilOutcome(() => reply, noAnswer), timeoutMs: answerMs };
}

/** `words`: what follows HOLT CLUSTER. */
function parseClusterRequest([verb, ...words]: readonly Buffer[]): ClusterRequest | ErrorReply {
  const name = lowerCase(verb!);
  if (name === 'dry-run' && words.length > 0) {
    const request = parseClusterRequest(words);
    return 'text' in request ? request : { kind: 'preview', request };
  }
  if (name === 'scale') return parseScale(words);
  const known = Object.hasOwn(verbs, name) ? verbs[name]! : undefined;
  if (known === undefined) return unknownSubcommand('holt', verb!.toString('latin1', 0, 128));
  if (known.length !== words.length) return wrongArity(`holt|cluster|${name}`);
  const numbers = words.map((word) => Number(word.toString('latin1')));
  const least = verbsWithZero.includes(name) ? 0 : 1;
  if (numbers.some((number) => !Number.isSafeInteger(number) || number < least)) {
    return errorReply(
      least === 0
        ? 'ERR groups and slots are whole numbers'
        : 'ERR groups, servers and counts are whole numbers from 1',
    );
  }
  return known(...numbers);
}

const scaleVerbs = ['add-group', 'remove-group', 'remove-server', 'move-slots', 'spread-slots'];

function parseScale(words: readonly Buffer[]): ClusterRequest | ErrorReply {
  if (words.length === 0) return wrongArity('holt|cluster|scale');
  const revision = Number(words[0]!.toString('latin1'));
  if (!Number.isSafeInteger(revision)) return errorReply('ERR the revision is a whole number');
  const changes: ClusterRequest[] = [];
  for (let at = 1; at < words.length;) {
    const name = lowerCase(words[at]!);
    if (!scaleVerbs.includes(name)) {
      return errorReply(`ERR SCALE takes only ${scaleVerbs.join(', ').toUpperCase()}`);
    }
    const end = at + 1 + verbs[name]!.length;
    const change = parseClusterRequest(words.slice(at, end));
    if ('text' in change) return change;
    if (changes.push(change) > slotCount) {
      return errorReply(`ERR SCALE takes at most ${slotCount} changes`);
    }
    at = end;
  }
  const moves = changes.filter((each) => each.kind === 'moveSlots');
  const isEven = changes.some(({ kind }) => kind === 'spreadSlots');
  if (isEven && moves.length > 0) return errorReply('ERR give either MOVE-SLOTS or SPREAD-SLOTS');
  return {
    kind: 'scale',
    revision,
    addedGroups: changes.flatMap((each) => (each.kind === 'addGroup' ? each.replicas : [])),
    removedGroups: changes.flatMap((each) => (each.kind === 'removeGroup' ? each.group : [])),
    removedServers: changes.flatMap((each) => (each.kind === 'removeServer' ? each.server : [])),
    slots: isEven ? 'even' : moves.map(({ group, slots }) => ({ group, slots })),
  };
}

export function clusterReply(answer: Answer): Reply {
  if (answer.kind === 'done') return JSON.stringify(answer.value ?? null);
  const { code, text } = answer;
  if (code === 'noLeader') return errorReply(`CLUSTERDOWN ${text}`);
  return errorReply(code === 'uncertain' ? `UNCERTAIN ${text}` : `ERR ${text}`);
}
