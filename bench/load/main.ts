// `npm run load`: a load of mixed commands on Holt, or on any server that speaks the Redis
// protocol.
//
//   options ─▶ run: clients ─▶ connections ─▶ server
//                     ▲                         │
//                   pace        tally ◀── reply scanner
//                                 └─▶ result ─▶ text or JSON

import yargs from 'yargs';
import { hideBin } from 'yargs/helpers';
import { Failure, UsageError } from '../../cluster-scripts/failure.js';
import { commandNames } from './commands.js';
import { distributions } from './keys.js';
import {
  type LoadOptions,
  loadOptions,
  parseDistribution,
  parseMix,
  parseValueSize,
} from './options.js';
import { resultText } from './result.js';
import { runLoad } from './run.js';
import { silentError } from './tally.js';
import { readTlsArguments, tlsOptions } from './tls-options.js';

const distributionText = Object.entries(distributions)
  .map(([name, { meaning }]) => `${name}: ${meaning}`)
  .join('; ');

const args = await yargs(hideBin(process.argv))
  .scriptName('npm run load --')
  .usage('$0: mixed commands at one server, or at the leaders of a cluster')
  .detectLocale(false)
  .parserConfiguration({ 'duplicate-arguments-array': false })
  .option('host', { alias: 'h', type: 'string', default: '127.0.0.1', describe: 'Of the server' })
  .option('port', { alias: 'p', type: 'number', default: 7000, describe: 'Of the server' })
  .options(tlsOptions)
  .option('user', { type: 'string', requiresArg: true, describe: 'Log in as this user' })
  .option('cluster', {
    type: 'boolean',
    default: false,
    describe: 'Learn from that server who leads which slots, and send each key to its leader',
  })
  .option('readonly', {
    type: 'boolean',
    default: false,
    describe: 'Begin with READONLY: a follower answers reads',
  })
  .option('mix', {
    alias: 't',
    type: 'string',
    default: 'set=1,get=1',
    describe: `Commands and their weights: ${commandNames.join(', ')}`,
  })
  .option('size', {
    alias: 'd',
    type: 'string',
    default: '64',
    describe: 'Of a value, bytes; 64-4096 is a range',
  })
  .option('keys', { alias: 'r', type: 'number', default: 100_000, describe: 'How many there are' })
  .option('distribution', { type: 'string', default: 'uniform', describe: distributionText })
  .option('clients', {
    alias: 'c',
    type: 'number',
    default: 50,
    describe: 'That wait for replies at the same time',
  })
  .option('pipeline', {
    alias: 'P',
    type: 'number',
    default: 1,
    describe: 'Requests that a client sends before it waits for their replies',
  })
  .option('rate', {
    type: 'number',
    describe:
      'Requests per second of all clients, whose latency counts from when they are due; ' +
      'without it the load is as fast as it goes',
  })
  .option('seconds', { type: 'number', defaultDescription: '10', describe: 'Duration' })
  .option('requests', {
    alias: 'n',
    type: 'number',
    describe: 'End after so many, or after --seconds if that is given and sooner',
  })
  .option('warm-up', { type: 'number', default: 0, describe: 'Seconds that do not count' })
  .option('seed', { type: 'number', default: 1, describe: 'The same one chooses the same keys' })
  .option('json', { type: 'boolean', default: false, describe: 'Print the result as JSON' })
  .epilogue('A password is taken from the variable REDISCLI_AUTH, as redis-cli does.')
  .strict()
  .version(false)
  .help()
  .fail((message, error) => {
    if (error !== undefined && error !== null) throw error;
    process.stderr.write(`load: ${message}; --help lists the commands and options\n`);
    process.exit(2);
  })
  .parseAsync();

try {
  const ended = new AbortController();
  process.once('SIGINT', () => ended.abort());
  const result = await runLoad(givenOptions(), ended.signal);
  process.stdout.write(args.json ? `${JSON.stringify(result, null, 2)}\n` : resultText(result));
  if (silentError in result.errors) throw new Failure('the server does not answer any more');
} catch (error) {
  const isSentence = error instanceof Failure || error instanceof UsageError;
  process.stderr.write(`load: ${isSentence ? error.message : (error as Error).stack}\n`);
  process.exitCode = error instanceof UsageError ? 2 : 1;
}

function givenOptions(): LoadOptions {
  const { host, port, cluster, keys, clients, pipeline, rate, seconds, requests, seed } = args;
  return loadOptions({
    host,
    port,
    keys,
    clients,
    pipeline,
    seed,
    tls: readTlsArguments(args),
    isCluster: cluster,
    isReadonly: args.readonly,
    user: args.user,
    password: process.env.REDISCLI_AUTH,
    mix: parseMix(args.mix),
    valueSize: parseValueSize(args.size),
    distribution: parseDistribution(args.distribution),
    ratePerSecond: rate,
    warmUpSeconds: args.warmUp,
    ...(seconds === undefined ? {} : { seconds }),
    ...(requests === undefined ? {} : { requests }),
  });
}
