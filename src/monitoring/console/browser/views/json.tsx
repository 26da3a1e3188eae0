// JSON with colours, in which objects and arrays fold. Numbers keep all their digits.

import { useMemo, useState } from 'preact/hooks';
import { jsonTokens } from '../../../../../resp/text/index.js';
import { counted } from '../../../page/wording.js';
import { fromText, jsonText } from '../bytes.js';

type Node = string | Container;

interface Container {
  readonly brackets: '{}' | '[]';
  readonly children: readonly { readonly name: string | undefined; readonly value: Node }[];
}

/** What is deeper or longer begins folded. */
const openLevels = 3;
const openChildrenMax = 100;

/** `preview`: it begins folded, as this text. Text that is no object or array is shown as it is. */
export function Json({ text, preview }: { text: string; preview?: string }) {
  const node = useMemo(() => parse(text), [text]);
  if (typeof node !== 'object') return <>{preview ?? text}</>;
  return <Value node={node} level={0} preview={preview} />;
}

function parse(text: string): Node | undefined {
  const tokens = jsonTokens(text);
  if (tokens === undefined) return undefined;
  let at = 0;
  const take = (): Node => {
    const token = tokens[at++]!;
    if (token !== '{' && token !== '[') return token;
    const children = [];
    do {
      const name = token === '{' ? tokens[at] : undefined;
      if (name !== undefined) at += 2;
      children.push({ name, value: take() });
    } while (tokens[at++] === ',');
    return { brackets: token === '{' ? '{}' : '[]', children };
  };
  return take();
}

interface Place {
  readonly level: number;
  readonly preview?: string | undefined;
}

function Value({ node, ...place }: Place & { node: Node }) {
  if (typeof node !== 'string') return <Folding container={node} {...place} />;
  if (!node.startsWith('"')) {
    return <span class={/^[-\d]/.test(node) ? 'json-number' : 'json-literal'}>{node}</span>;
  }
  // Applications often store a document as a string within another one.
  const inner = /^"[[{]/.test(node) ? parse(jsonText(fromText(JSON.parse(node)))) : undefined;
  return (
    <span class="json-string">
      {typeof inner === 'object' ? (
        <Folding container={inner} level={place.level} preview={node} />
      ) : (
        node
      )}
    </span>
  );
}

function Folding({ container, level, preview }: Place & { container: Container }) {
  const { brackets, children } = container;
  const beginsOpen = level === 0 || (level < openLevels && children.length <= openChildrenMax);
  const [isOpen, setOpen] = useState(preview === undefined && beginsOpen);
  const size = counted(children.length, brackets === '{}' ? 'member' : 'element');
  const toggle = (
    <button
      type="button"
      class="fold"
      aria-label={size}
      aria-expanded={isOpen}
      onClick={() => setOpen(!isOpen)}
    />
  );
  const lineAt = (depth: number) => `\n${'  '.repeat(depth)}`;
  const unfolded = () => [
    brackets[0],
    children.map(({ name, value }, at) => [
      lineAt(level + 1),
      name !== undefined && [
        <span key="name" class="json-name">
          {name}
        </span>,
        ': ',
      ],
      <Value key="value" node={value} level={level + 1} />,
      at + 1 < children.length && ',',
    ]),
    lineAt(level),
    brackets[1],
  ];
  return (
    <>
      {toggle}
      {isOpen
        ? unfolded()
        : (preview ?? <span class="quiet">{`${brackets[0]} ${size} ${brackets[1]}`}</span>)}
    </>
  );
}
