// `holt cluster`: shows the cluster and changes it.
//
// --connect may name any server: it passes requests on to the leader of the metadata group. A
// change is recorded at once and carried out afterwards, mainly by copying data. By default this
// command waits for that.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Argv } from 'yargs';
import { AdminError } from '../cluster/index.js';
import { resolveOptions } from '../config/index.js';
import { DirectoryError } from '../disk/index.js';
import type { ClusterStatus, Preview } from '../metadata/index.js';
import type { Diagnosis } from '../monitoring/index.js';
import { accessOf } from '../tooling/access.js';
import { flag } from '../tooling/arguments.js';
import { withExitCode1 } from '../tooling/exit.js';
import {
  connectOptions,
  findServer,
  type Search,
  type ServerArguments,
} from '../tooling/find-server.js';
import { type AskedServer, askCluster, isUnknownSubcommand, type Words } from './cluster-report.js';
import { movesText, previewText, problemsText, statusText } from './cluster-text.js';
import { freedText, freeSlots } from './free-slots.js';
import { initFirstServer, initOwnServer } from './init.js';
import { requireAddress } from './members.js';
import { scaleOptions } from './scale/options.js';
import { RemoteCluster } from './scale/remote-cluster.js';
import { runScale } from './scale/run.js';
import { setServers } from './set-servers.js';
import { isSettled } from './settled.js';
import { runShardingCheck, warnOfSharding } from './sharding-check.js';

interface ConnectArguments extends ServerArguments {
  readonly connect: string;
  readonly json: boolean;
  readonly wait?: boolean;
  /** Only where a change may move much. */
  readonly dryRun?: boolean;
}

const pollMs = 250;
/** After this time, and again and again, the command says what it waits for. */
const patienceMs = 5000;

const number = { type: 'number', demandOption: true } as const;
const group = { ...number, describe: 'Number of the group' } as const;
const server = { ...number, describe: 'Number of the server' } as const;
const replicas = {
  ...number,
  demandOption: false,
  default: 3,
  describe: 'Replicas of each group, on as many servers',
} as const;

const dryRun = flag('Show what would move, and change nothing');

/** As in a container, where every command has the variables of the server. */
function hasServerVariables(): boolean {
  return process.env.HOLT_DIR !== undefined || process.env.HOLT_CONFIG !== undefined;
}

/** Returns the directory. Throws `DirectoryError`. */
function initServer(
  args: Readonly<Record<'dir' | 'server' | 'announce' | 'zone', string | undefined>>,
): string {
  const { dir, server: address, announce, zone } = args;
  if (dir !== undefined && address !== undefined) {
    return initFirstServer({ dir, server: address, announce, zone });
  }
  if ((dir ?? address ?? announce ?? zone) === undefined) {
    return initOwnServer(resolveOptions({}, process.env));
  }
  throw new DirectoryError(
    'Give both --dir and --server, or no option for the server of HOLT_DIR and HOLT_JOIN_AS',
  );
}

export function clusterCommands(command: Argv): Argv {
  return command
    .options(connectOptions)
    .option('json', flag('Print JSON'))
    .option('wait', {
      type: 'boolean',
      default: true,
      describe: 'By default, return when a change is complete. With --no-wait: when it is recorded',
    })
    .command(
      'init',
      'Create the directory of the first server of a new cluster, which has no groups yet',
      (init) =>
        init
          .option('dir', {
            type: 'string',
            demandOption: !hasServerVariables(),
            describe:
              'Where to create the directory server-1. Without options, HOLT_DIR and ' +
              'HOLT_JOIN_AS are used',
          })
          .option('server', {
            type: 'string',
            demandOption: !hasServerVariables(),
            describe: 'host:port of the server (its base port)',
          })
          .option('announce', {
            type: 'string',
            describe: 'host:port to announce to clients instead',
          })
          .option('zone', { type: 'string', describe: 'Zone of the server, such as its rack' }),
      (args) => {
        process.stdout.write(`${initServer(args)}\n`);
      },
    )
    .command(
      'status',
      'Show servers, groups, replicas, and problems with their remedies',
      (status) => status,
      async (args) => printStatus(connectArguments(args, 'reads')),
    )
    .command(
      'create',
      'Create the first groups, which share all hash slots',
      (create) =>
        create
          .option('groups', { ...number, describe: 'How many groups' })
          .option('replicas', replicas),
      (args) => change(args, ['CREATE', args.groups, args.replicas]),
    )
    .command(
      'check-sharding',
      'Show the recent scripts and commands that can fail with several groups',
      (check) => check.option('reset', flag('Forget the requests seen so far')),
      async (args) =>
        runShardingCheck(
          askedServer(connectArguments(args, args.reset ? 'changes' : 'reads')),
          args,
        ),
    )
    .command(
      'scale',
      'Fit the groups, replicas and slots to the servers: show a plan, ask, and carry it out',
      (scale) => scale.options(scaleOptions),
      async (args) => runScale(new RemoteCluster(askedServer(connectArguments(args))), args),
    )
    .command(
      'add-group',
      'Add a group, which gets its share of the hash slots',
      (add) =>
        add
          .option('replicas', {
            type: 'number',
            describe: 'Replicas of the group; by default one on each server, and three at most',
          })
          .option('dry-run', dryRun),
      (args) => addGroup(connectArguments(args), args.replicas),
    )
    .command(
      'remove-group <group>',
      'Move the hash slots of a group to the others, and then remove it',
      (remove) => remove.positional('group', group).option('dry-run', dryRun),
      (args) => change(args, ['REMOVE-GROUP', args.group]),
    )
    .command(
      'add-replica <group> <server>',
      'Place a replica of a group on a server, or make its learner a voter',
      (add) =>
        add
          .positional('group', group)
          .positional('server', server)
          .option('learner', flag('The replica does not vote')),
      (args) =>
        change(args, [args.learner ? 'ADD-LEARNER' : 'ADD-REPLICA', args.group, args.server]),
    )
    .command(
      'remove-replica <group> <server>',
      'Remove the replica of a group from a server',
      (remove) => remove.positional('group', group).positional('server', server),
      (args) => change(args, ['REMOVE-REPLICA', args.group, args.server]),
    )
    .command(
      'move-replica <group> <from> <to>',
      'Move a replica of a group from one server to another',
      (move) => move.positional('group', group).positional('from', server).positional('to', server),
      (args) => change(args, ['MOVE-REPLICA', args.group, args.from, args.to]),
    )
    .command(
      'remove-server <server>',
      'Move the replicas of a server to others, and then remove the server',
      (remove) => remove.positional('server', server).option('dry-run', dryRun),
      (args) => change(args, ['REMOVE-SERVER', args.server]),
    )
    .command(
      'drain <server>',
      'Move the replicas of a server to others. It stays, and gets none until `undrain`',
      (drain) => drain.positional('server', server).option('dry-run', dryRun),
      (args) => change(args, ['DRAIN', args.server]),
    )
    .command(
      'undrain <server>',
      'Let a drained server have replicas again',
      (undrain) => undrain.positional('server', server),
      (args) => change(args, ['UNDRAIN', args.server]),
    )
    .command(
      'set-replicas <replicas>',
      'Add replicas to any group with fewer voters than this, now and later. 0: add none',
      (set) => set.positional('replicas', { ...number, describe: 'Voters in each group' }),
      (args) => change(args, ['SET-REPLICAS', args.replicas]),
    )
    .command(
      'set-servers <addresses..>',
      'Wait until these servers have joined, remove all others, and rebalance',
      (set) =>
        set
          .positional('addresses', {
            type: 'string',
            array: true,
            demandOption: true,
            describe: 'host:port of each server, as `status` shows it',
          })
          .option('shrink-only', flag('Do nothing unless there is a server to remove')),
      (args) => runSetServers(connectArguments(args), args.addresses, args.shrinkOnly),
    )
    .command(
      'rebalance',
      'Move replicas to servers that have fewer',
      (rebalance) => rebalance.option('dry-run', dryRun),
      (args) => change(args, ['REBALANCE']),
    )
    .command(
      'move-slots <slots>',
      'Move hash slots to another group, with their keys',
      (move) =>
        move
          .positional('slots', {
            type: 'string',
            demandOption: true,
            describe: 'A range such as 0-5460, or one slot',
          })
          .option('to', group)
          .option('dry-run', dryRun),
      async (args) => change(args, ['MOVE-SLOTS', args.to, ...parseRange(args.slots)]),
    )
    .command(
      'spread-slots',
      'Move hash slots so that all groups have the same number',
      (spread) => spread.option('dry-run', dryRun),
      (args) => change(args, ['SPREAD-SLOTS']),
    )
    .command(
      'moves',
      'Show the progress of slot and replica moves',
      (moves) => moves.option('watch', flag('Show changes until nothing moves')),
      async (args) => showMoves(connectArguments(args, 'reads'), args.watch),
    )
    .command(
      'pause-moves',
      'Move no slots until `resume-moves`, except those that are being handed over',
      (pause) => pause,
      (args) => change(args, ['PAUSE-MOVES']),
    )
    .command(
      'resume-moves',
      'Continue to move slots',
      (resume) => resume,
      (args) => change(args, ['RESUME-MOVES']),
    )
    .command(
      'leave-out <group> <entry>',
      'Skip the command that crashes all replicas of a group',
      (leave) =>
        leave
          .positional('group', group)
          .positional('entry', {
            ...number,
            describe: 'Entry at which they wait, as `status` shows it',
          })
          .option('dry-run', flag('Show the command and its keys, and change nothing')),
      (args) => change(args, ['LEAVE-OUT', args.group, args.entry], 'overwrites'),
    )
    .command(
      'free-slots <group>',
      'Release the slot locks of a coordinator that is permanently lost',
      (free) =>
        free
          .positional('group', { ...group, describe: 'Number of the lost group' })
          .option(
            'dry-run',
            flag('Show what would take effect and what is uncertain, and change nothing'),
          ),
      (args) => runFreeSlots(connectArguments(args, 'overwrites'), args.group),
    )
    .demandCommand(1, 'Give a command: see `holt cluster --help`');
}

function parseRange(text: string): readonly [first: string, last: string] {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  if (first === undefined) throw new AdminError(`"${text}" is not a range of slots such as 0-5460`);
  return [first, last as string];
}

/** The options of `cluster` itself, as yargs returns them. */
function connectArguments(args: object, effect: Search['effect'] = 'changes'): ConnectArguments {
  const given = args as Omit<ConnectArguments, 'connect'>;
  return withExitCode1(() => findServer(given, { effect, prefersDefault: true }));
}

function askedServer(args: ConnectArguments): AskedServer {
  return { address: requireAddress(args.connect), access: accessOf(args) };
}

// ------------------------------------------------------------------------------ changes

async function change(args: object, words: Words, effect?: Search['effect']): Promise<void> {
  await changeAt(connectArguments(args, effect), words);
}

async function addGroup(connect: ConnectArguments, given: number | undefined): Promise<void> {
  await changeAt(connect, ['ADD-GROUP', given ?? defaultReplicas(await statusOf(connect))]);
}

/** Servers that are down count too: an outage must not leave a new group with fewer replicas. */
function defaultReplicas({ servers }: ClusterStatus): number {
  return Math.min(replicas.default, servers.length);
}

async function changeAt(connect: ConnectArguments, words: Words): Promise<void> {
  await warnOfSharding(askedServer(connect), String(words[0]));
  if (connect.dryRun) {
    const preview = await askCluster<Preview>(askedServer(connect), ['DRY-RUN', ...words]);
    if (preview.note !== undefined) process.stderr.write(`holt: ${preview.note}\n`);
    process.stdout.write(connect.json ? `${JSON.stringify(preview)}\n` : previewText(preview));
    return;
  }
  const answer = await askCluster<{ readonly note?: string } | null>(askedServer(connect), words);
  const note = answer?.note;
  if (note !== undefined) process.stderr.write(`holt: ${note}\n`);
  const [verb, subject] = words;
  const leaving = verb === 'REMOVE-SERVER' ? Number(subject) : undefined;
  const status = connect.wait ? await untilSettled(connect, leaving) : await statusOf(connect);
  const isRemoved = leaving !== undefined && !hasServer(status, leaving);
  if (status.removedServer !== undefined && !isRemoved && connect.wait) throw removedError(status);
  if (connect.json) process.stdout.write(`${JSON.stringify(answer)}\n`);
  else if (!isRemoved || status.isCurrent) process.stdout.write(statusText(status));
  if (isRemoved) {
    const output = connect.json ? process.stderr : process.stdout;
    output.write(`server ${leaving} is removed; stop it\n`);
  }
  const replicas = status.groups.flatMap((each) => each.replicas);
  if (connect.wait && replicas.some(({ trouble: problem }) => problem !== undefined))
    process.exitCode = 1;
}

/** Says what it waits for. `leaving`: the server that the change removes. */
async function untilSettled(
  connect: ConnectArguments,
  leaving: number | undefined,
): Promise<ClusterStatus> {
  let told = '';
  for (let waitedMs = 0; ; waitedMs += pollMs) {
    const status = await statusOf(connect);
    // A removed server hears no more of the cluster. Before 0.12.0 it does not say that it is.
    const isGone = leaving !== undefined && !status.isCurrent && !hasServer(status, leaving);
    if (isSettled(status) || status.removedServer !== undefined || isGone) return status;
    if (waitedMs === patienceMs) {
      process.stderr.write(
        'holt: the change is recorded, and is carried out even if you interrupt this command\n',
      );
    }
    // A status that is not current has already taken ten seconds.
    if (!status.isCurrent || (waitedMs > 0 && waitedMs % patienceMs === 0)) {
      const isBlocked = !status.isCurrent || status.groups.some(({ leader }) => leader === null);
      const problems = isBlocked ? problemsText(await diagnosisOf(connect)) : '';
      const text = problems || movesText(status);
      if (text !== told) process.stderr.write(`\n${text}`);
      told = text;
    }
    await sleep(pollMs);
  }
}

function hasServer({ servers, removedServer }: ClusterStatus, number: number): boolean {
  return removedServer !== number && servers.some(({ server }) => server === number);
}

function removedError({ removedServer }: ClusterStatus): AdminError {
  return new AdminError(
    `server ${removedServer} is removed, and no longer hears of the cluster: ` +
      'give --connect host:port of another server to see what still moves',
  );
}

function runSetServers(args: ConnectArguments, addresses: string[], isShrinkOnly: boolean) {
  if (args.json || !args.wait) throw new AdminError('set-servers has no --json and no --no-wait');
  const status = () => statusOf(args);
  const change = (words: Words) => askCluster(askedServer(args), words);
  return setServers({ status, change, isSettled }, addresses, isShrinkOnly);
}

async function runFreeSlots(args: ConnectArguments, lostGroup: number): Promise<void> {
  const isDryRun = args.dryRun === true;
  const status = await statusOf(args);
  const freed = await freeSlots(status, lostGroup, { access: accessOf(args), isDryRun });
  process.stdout.write(
    args.json ? `${JSON.stringify(freed)}\n` : freedText(lostGroup, freed, isDryRun),
  );
  if (freed.leaderless.length > 0) process.exitCode = 1;
}

// ------------------------------------------------------------------------------ status

const watchMs = 1000;

/**
 * A terminal shows the newest state in the place of the last one. In front of it sits somebody who
 * may have begun to watch before the first move, so the command then waits for one.
 */
async function showMoves(args: ConnectArguments, isWatching: boolean): Promise<void> {
  let shown = '';
  let hasMoved = !process.stdout.isTTY;
  for (;;) {
    const status = await statusOf(args);
    if (status.removedServer !== undefined) throw removedError(status);
    const { isCurrent, moves = [], areMovesPaused = false } = status;
    const text = args.json
      ? `${JSON.stringify({ isCurrent, moves, areMovesPaused })}\n`
      : movesText(status);
    const isRedrawn = process.stdout.isTTY && !args.json && shown !== '';
    const back = isRedrawn ? `\x1b[${shown.split('\n').length - 1}A\x1b[J` : '';
    if (text !== shown) process.stdout.write(`${back}${text}`);
    hasMoved ||= !isSettled(status);
    if (!isWatching || (hasMoved && isSettled(status))) return;
    shown = text;
    await sleep(watchMs);
  }
}

async function statusOf(args: ConnectArguments): Promise<ClusterStatus> {
  return askCluster<ClusterStatus>(askedServer(args), ['STATUS']);
}

/** Servers before 0.12.0 give only the status. */
async function diagnosisOf(args: ConnectArguments): Promise<Diagnosis | ClusterStatus> {
  try {
    return await askCluster<Diagnosis>(askedServer(args), ['DIAGNOSE']);
  } catch (error) {
    if (!isUnknownSubcommand(error)) throw error;
    return statusOf(args);
  }
}

export async function printStatus(args: ConnectArguments): Promise<void> {
  const status = await diagnosisOf(args);
  process.stdout.write(
    args.json ? `${JSON.stringify(status, undefined, 2)}\n` : statusText(status),
  );
}
