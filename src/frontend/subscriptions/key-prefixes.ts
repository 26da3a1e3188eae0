// The prefixes of CLIENT TRACKING BCAST, in a radix tree. Finding those of a key takes time in
// proportion to the length of the key, however many prefixes there are.

import { NameSet } from '../../../sqlite-sm/internal.js';

interface Node<Client> {
  /** What this node adds to the prefix of its parent. */
  label: string;
  /** By the first character of their labels. */
  readonly children: Map<string, Node<Client>>;
  /** Empty: the node only joins longer prefixes. */
  readonly clients: Set<Client>;
}

export class KeyPrefixes<Client> {
  readonly #root = nodeOf<Client>('');
  /** Prefixes that have clients. */
  size = 0;

  add(prefix: string, client: Client): void {
    let node = this.#root;
    for (let at = 0; at < prefix.length; at += node.label.length) {
      const first = prefix[at]!;
      let child = node.children.get(first) ?? nodeOf<Client>(prefix.slice(at));
      let shared = 1;
      while (shared < child.label.length && child.label[shared] === prefix[at + shared]) shared++;
      if (shared < child.label.length) child = split(child, shared);
      node.children.set(first, child);
      node = child;
    }
    if (node.clients.size === 0) this.size += 1;
    node.clients.add(client);
  }

  /** The client must have been added with this prefix. */
  delete(prefix: string, client: Client): void {
    const path = this.#pathTo(prefix);
    const { clients } = path.at(-1)!;
    clients.delete(client);
    if (clients.size > 0) return;
    this.size -= 1;
    for (let at = path.length - 1; at > 0; at -= 1) {
      const [parent, node] = [path[at - 1]!, path[at]!];
      if (node.clients.size > 0 || node.children.size > 1) return;
      const [only] = node.children.values();
      if (only === undefined) parent.children.delete(node.label[0]!);
      else {
        only.label = node.label + only.label;
        parent.children.set(only.label[0]!, only);
      }
    }
  }

  /** For each prefix that matches: its clients, and the keys that begin with it. */
  match(names: Iterable<string>): Map<ReadonlySet<Client>, NameSet> {
    const matches = new Map<ReadonlySet<Client>, NameSet>();
    for (const name of names) {
      for (const { clients } of this.#pathTo(name)) {
        if (clients.size > 0)
          matches.set(clients, (matches.get(clients) ?? new NameSet()).add(name));
      }
    }
    return matches;
  }

  /** The nodes whose prefixes the text begins with, shortest first. */
  #pathTo(text: string): Node<Client>[] {
    const path: Node<Client>[] = [];
    let node: Node<Client> | undefined = this.#root;
    for (let at = 0; node !== undefined && text.startsWith(node.label, at);) {
      path.push(node);
      at += node.label.length;
      node = node.children.get(text.charAt(at));
    }
    return path;
  }
}

function nodeOf<Client>(label: string): Node<Client> {
  return { label, children: new Map(), clients: new Set() };
}

/** Returns a new parent that takes the first characters of the node's label. */
function split<Client>(node: Node<Client>, length: number): Node<Client> {
  const parent = nodeOf<Client>(node.label.slice(0, length));
  node.label = node.label.slice(length);
  parent.children.set(node.label[0]!, node);
  return parent;
}
