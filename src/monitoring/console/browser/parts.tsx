// Small components that several views use.

import type { ComponentChildren } from 'preact';
import { type Bytes, shown } from './bytes.js';
import { linkTo } from './route.js';

/** A table would break a name such as `description` in favour of a long value beside it. */
const unbrokenMax = 20;

export function Box({ title, children }: { title: string; children: ComponentChildren }) {
  return (
    <section class="box" aria-label={title}>
      <h2>{title}</h2>
      {children}
    </section>
  );
}

export function Problem({ error }: { error: Error | undefined }) {
  return (
    error && (
      <p class="box failure" role="alert">
        {error.message}
      </p>
    )
  );
}

interface TableProps {
  readonly heads: readonly string[];
  readonly rows: readonly (readonly ComponentChildren[])[];
  /** Shown instead of a table without rows. */
  readonly empty?: string;
}

export function Table({ heads, rows, empty }: TableProps) {
  if (rows.length === 0) return <p class="quiet">{empty}</p>;
  return (
    <div class="scrolls">
      <table>
        <thead>
          <tr>
            {heads.map((head, at) => (
              <th key={at}>{head}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((cells, row) => (
            <tr key={row}>
              {cells.map((cell, at) => (
                <td key={at}>{cell}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function data(bytes: Bytes) {
  return <span class={bytes.length > unbrokenMax ? 'data' : 'data unbroken'}>{shown(bytes)}</span>;
}

export function dataLink(bytes: Bytes, href: string, isCurrent = false) {
  return (
    <a class="data" href={href} aria-current={isCurrent}>
      {shown(bytes)}
    </a>
  );
}

export function keyLink(key: Bytes) {
  return dataLink(key, linkTo({ key }));
}

/** A handler for `onSubmit`, which gets the form's fields by name. */
export function submitted(take: (fields: Record<string, string>) => void) {
  return (event: Event): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    take(Object.fromEntries(form) as Record<string, string>);
  };
}

/** For `ref`. The attribute `autofocus` works only once in a page. */
export function focus(element: HTMLElement | null): void {
  element?.focus();
}

/** For `ref` of a dialog. */
export function showModal(dialog: HTMLDialogElement | null): void {
  dialog?.showModal();
}

/** For `onClick` of a button in a dialog. */
export function closeDialog(event: Event): void {
  (event.currentTarget as HTMLElement).closest('dialog')!.close();
}
