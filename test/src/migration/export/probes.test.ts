import assert from 'node:assert/strict';
import { encodeReply, RequestParser } from '../../../../resp/index.js';
import { answersPerProbe, Probes } from '../../../../src/migration/export/follow/probes.js';

describe('Probes of a Redis replica', () => {
  let probes: Probes;
  /** What was sent, and how much of it the replica has read. */
  let stream: Buffer;
  let offset: number;

  const encode = (line: string) => encodeReply(line.split(' '), 2);
  const send = (...lines: string[]) => {
    stream = Buffer.concat([
      stream,
      probes.insert(Buffer.concat(lines.map(encode)), stream.length),
    ]);
  };

  /** Behaves as Redis does. Returns the transactions and commands that it has executed. */
  function replicate(lacked = '', onAck = (at: number) => probes.onAck(at)): string[] {
    const parser = new RequestParser();
    parser.authenticated = true;
    parser.feed(stream.subarray(offset));
    const executed: string[] = [];
    let batch: string[] = [];
    for (let args = parser.next(); args; args = parser.next()) {
      batch.push(args.join(' '));
      if (batch[0] === 'MULTI' && batch.at(-1) !== 'EXEC') continue;
      if (!batch.some((line) => line.split(' ')[0]!.toUpperCase() === lacked)) {
        for (const line of batch) if (line.startsWith('REPLCONF')) onAck(offset);
        executed.push(batch.filter((line) => !line.startsWith('REPLCONF')).join(', '));
      }
      for (const line of batch) offset += encode(line).length;
      batch = [];
    }
    onAck(offset);
    return executed;
  }

  beforeEach(() => {
    probes = new Probes('scratch');
    stream = probes.begin();
    offset = 0;
    replicate();
  });

  it('wrap only the first use of a command, in any case of letters', () => {
    send('incr a', 'INCR b', 'MULTI', 'incr c', 'del d', 'EXEC', 'Del e');
    const expected = ['MULTI, incr a, EXEC', 'INCR b', 'MULTI, incr c, del d, EXEC', 'Del e'];
    assert.deepEqual(replicate(), expected);
    assert.equal(probes.failure, undefined);
  });

  it('name the command that was lost', () => {
    send('incr a', 'flushdb', 'incr a');
    assert.deepEqual(replicate('FLUSHDB'), ['MULTI, incr a, EXEC', 'incr a']);
    assert.equal(probes.failure, 'it cannot execute FLUSHDB');
    assert(!probes.canResume(offset));
  });

  it('do not take the reports of a waiting replica for answers', () => {
    send('flushdb');
    for (let seconds = 1; seconds < answersPerProbe; seconds++) probes.onAck(offset);
    replicate('FLUSHDB');
    assert.equal(probes.failure, 'it cannot execute FLUSHDB');
  });

  it('need a new snapshot only if the answers for a new command were lost', () => {
    send('incr a');
    assert(probes.canResume(offset));
    replicate();
    probes.resume(offset);
    send('incr a');
    assert.deepEqual(
      replicate('', () => {}),
      ['MULTI, incr a, EXEC'],
    );
    assert(probes.canResume(offset));
    probes.resume(offset);
    send('del a');
    replicate('', () => {});
    assert(!probes.canResume(offset));
  });
});
