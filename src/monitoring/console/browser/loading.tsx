// Components that read from the server. Each read has its own connection, so a slow one delays no
// other, and leaving a view cancels it. To read again, give the component another `key`.

import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { Connection } from './connection.js';
import { Problem } from './parts.js';
import { currentDatabase, type Trail } from './route.js';

interface LoadProps<Result> {
  readonly read: (connection: Connection) => Promise<Result>;
  readonly children: (result: Result) => ComponentChildren;
  /** The connection stays open while the result is shown. */
  readonly staysOpen?: boolean;
  readonly afterError?: ComponentChildren;
}

export function Load<Result>({ read, children, staysOpen, afterError }: LoadProps<Result>) {
  const [outcome, setOutcome] = useState<{ result: Result } | Error>();
  useEffect(() => {
    const connection = new Connection(currentDatabase());
    read(connection)
      .then((result) => setOutcome({ result }), setOutcome)
      .finally(() => staysOpen || connection.close());
    return () => connection.close();
  }, []);
  if (outcome === undefined) return <p class="quiet">Loading…</p>;
  return outcome instanceof Error ? (
    <>
      <Problem error={outcome} />
      {afterError}
    </>
  ) : (
    children(outcome.result)
  );
}

export interface Page {
  /** The cursor of the next page. That of the first one is '0'. */
  readonly next?: string | undefined;
}

interface PagedProps<Result> {
  readonly read: (connection: Connection, cursor: string) => Promise<Result>;
  readonly children: (page: Result) => ComponentChildren;
  readonly trail: Trail;
}

export function Paged<Result extends Page>({ read, children, trail }: PagedProps<Result>) {
  const [cursors, setCursors] = trail;
  const frame = useRef<HTMLDivElement>(null);
  const turnTo = (wanted: string[]): void => {
    setCursors(wanted);
    // The button disappears while the page loads.
    frame.current?.focus({ preventScroll: true });
  };
  const pager = ({ next }: Page) => (
    <div class="bar pager">
      <span class="quiet">Page {cursors.length + 1}</span>
      <button
        type="button"
        disabled={cursors.length === 0}
        onClick={() => turnTo(cursors.slice(0, -1))}
      >
        Previous
      </button>
      <button type="button" disabled={!next} onClick={() => turnTo([...cursors, next!])}>
        Next
      </button>
    </div>
  );
  return (
    <div ref={frame} tabIndex={-1}>
      <Load
        key={JSON.stringify(cursors)}
        afterError={cursors.length > 0 && pager({})}
        read={(connection) => read(connection, cursors.at(-1) ?? '0')}
      >
        {(page) => (
          <>
            {(page.next || cursors.length > 0) && pager(page)}
            {children(page)}
          </>
        )}
      </Load>
    </div>
  );
}
