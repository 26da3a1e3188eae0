// Makes and repairs the links of a graph. Several threads do this at once, each with its own job.
//
// **Duplicates** are nodes that 8 bits cannot tell apart, such as those of a text that was embedded
// twice. No direction leads from one to another, so they are linked in a ring.

import assert from 'node:assert/strict';
import { Beam } from './beam.js';
import { Estimator } from './estimator.js';
import type { GraphMemory } from './kernel.js';
import { batchMax, type GraphShape, levelOf, Pages, states } from './pages.js';

/** It can be sent to another thread. */
export interface LinkJob {
  readonly memory: GraphMemory;
  readonly shape: GraphShape;
  /** No job that runs meanwhile has a node from here on. */
  readonly nodeCount: number;
  /** `link`: the nodes are new. `repair`: their links to nodes marked for deletion are replaced. */
  readonly kind: 'link' | 'repair';
  readonly nodes: readonly number[];
}

/** A node, with its distance from the one whose links are chosen. */
interface Candidate {
  readonly node: number;
  readonly distance: number;
}

/** The distance of duplicates is at most this share of the squared error of their integers. */
const duplicateShare = 1 / 4;
/**
 * A node leads to a candidate only if it is nearer by this share, which a near duplicate is not.
 * This also gives a higher recall for the same work than the rule of the paper, which has 0.
 */
const gainMin = 0.1;

/** Above the levels of a new node. The wide search in those makes up for a poor start. */
const upperEf = 2;
/** The nearest candidates often fill a list, and then the others are never compared. */
const candidatesAtOnce = 40;

export class Linker {
  readonly #job: LinkJob;
  readonly #pages: Pages;
  readonly #estimator: Estimator;
  readonly #beam: Beam;

  /** No other linker or query uses this workspace meanwhile. */
  constructor(job: LinkJob, workspace: number) {
    assert(workspace > 0, 'Workspace 0 belongs to queries');
    this.#job = job;
    this.#pages = new Pages(job.memory, job.shape);
    assert(job.nodeCount <= this.#pages.capacity, 'The job reaches beyond the memory');
    this.#estimator = new Estimator(this.#pages, workspace);
    this.#beam = new Beam(this.#pages, this.#estimator);
  }

  /** Does the job for one of its nodes. */
  run(node: number): void {
    const { kind, nodeCount } = this.#job;
    const state = kind === 'link' ? states.linking : states.linked;
    assert(node < nodeCount && this.#pages.stateOf(node) === state, 'The node is not in this job');
    if (kind === 'link') this.#link(node);
    else for (let level = levelOf(node); level >= 0; level--) this.#repair(node, level);
  }

  #link(node: number): void {
    const pages = this.#pages;
    if (pages.replaceEntry(0, node)) return;
    const levels = this.#search(node, 0).map((near) => {
      const { duplicates, others } = this.#separate(node, near);
      return {
        duplicate: duplicates[0],
        links: this.#choose(node, others, [], pages.shape.linkCount),
      };
    });
    // Others may find the node as soon as one link leads to it.
    for (const [level, { links }] of levels.entries()) pages.setLinks(node, level, links);
    for (const [level, { duplicate, links }] of levels.entries()) {
      if (duplicate !== undefined) this.#joinRing(node, duplicate, level);
      for (const link of links) this.#addLink(link, node, level);
    }
    for (let { entry } = pages; levelOf(node) > levelOf(entry); { entry } = pages) {
      pages.replaceEntry(entry, node);
    }
  }

  /** Puts the node behind its duplicate. */
  #joinRing(node: number, duplicate: number, level: number): void {
    const pages = this.#pages;
    const { duplicates, others } = this.#separate(
      duplicate,
      this.#ranked(duplicate, this.#linksOf(duplicate, level)),
    );
    pages.setLinks(node, level, [duplicates[0] ?? duplicate, ...this.#linksOf(node, level)]);
    pages.setLinks(duplicate, level, [
      node,
      ...duplicates.slice(1),
      ...others.map((each) => each.node),
    ]);
  }

  /**
   * Gives the place of each lost link to a node that the lost ones link to, as FreshDiskANN does.
   */
  #repair(node: number, level: number): void {
    const pages = this.#pages;
    const { nodeCount } = this.#job;
    const links = pages.linksOf(node, level, nodeCount);
    const kept = links.filter((link) => this.#isUsable(link));
    if (kept.length === links.length) return;
    const lost = links.filter((link) => !kept.includes(link));
    const reached = new Set(lost.flatMap((link) => this.#linksOf(link, level)));
    // Where most nodes are gone, the remaining ones may not know each other.
    if (lost.length > kept.length) {
      for (const near of this.#search(node, level)[level] ?? []) reached.add(near.node);
    }
    for (const known of [node, ...kept]) reached.delete(known);
    const { duplicates, others } = this.#separate(node, this.#ranked(node, [...reached]));
    const withDuplicate = [...kept, ...duplicates.slice(0, 1)];
    const chosen = this.#choose(node, others, withDuplicate, links.length);
    pages.setLinks(node, level, chosen);
    // The lost nodes may have had the only links to this one.
    for (const link of chosen.length > kept.length ? chosen.slice(kept.length) : kept.slice(0, 1)) {
      this.#addLink(link, node, level);
    }
  }

  /** For each level of the node from `lowest` on: the nearest nodes, in order. */
  #search(node: number, lowest: number): Candidate[][] {
    const beam = this.#beam;
    const { entry, shape } = this.#pages;
    const ownLevel = levelOf(node);
    const found: Candidate[][] = [];
    this.#estimator.from(node);
    beam.reset(this.#job.nodeCount, this.#job.kind === 'repair');
    for (let level = levelOf(entry); level >= lowest; level--) {
      beam.enter(level, level > ownLevel ? upperEf : shape.buildWidth);
      beam.seed(entry);
      beam.advance(Number.POSITIVE_INFINITY);
      if (level > ownLevel) continue;
      const near: Candidate[] = [];
      for (let at = 0; at < beam.count; at++) {
        const other = beam.nodes[at]!;
        if (other !== node && this.#isUsable(other))
          near.push({ node: other, distance: beam.distances[at]! });
      }
      found[level] = near;
    }
    return found;
  }

  #separate(
    origin: number,
    near: readonly Candidate[],
  ): { duplicates: number[]; others: Candidate[] } {
    const own = this.#ownDistanceOf(origin);
    const error = this.#pages.errorOf(origin);
    const isDuplicate = ({ distance }: Candidate) =>
      Math.abs(distance - own) <= duplicateShare * error * error;
    const duplicates = near.filter(isDuplicate).map(({ node }) => node);
    return { duplicates, others: near.filter((each) => !isDuplicate(each)) };
  }

  /**
   * Extends `kept` by the candidates that no chosen node is nearer to: they lie in new directions.
   */
  #choose(
    origin: number,
    candidates: readonly Candidate[],
    kept: readonly number[],
    countMax: number,
  ): number[] {
    const own = this.#ownDistanceOf(origin);
    const chosen = [...kept];
    for (let start = 0; start < candidates.length; start += candidatesAtOnce) {
      const left = candidates.slice(start, start + candidatesAtOnce);
      for (let at = 0; chosen.length < countMax && left.length > 0; at++) {
        if (at === chosen.length) chosen.push(left.shift()!.node);
        if (chosen.length < countMax) this.#removeCovered(left, chosen[at]!, own);
      }
    }
    return chosen;
  }

  /** Removes the candidates to which this node leads. */
  #removeCovered(candidates: Candidate[], node: number, own: number): void {
    const estimator = this.#estimator;
    const count = candidates.length;
    let keptCount = 0;
    estimator.from(node);
    for (let at = 0; at < count; at++) estimator.batch[at] = candidates[at]!.node;
    estimator.estimate(count);
    for (let at = 0; at < count; at++) {
      const candidate = candidates[at]!;
      const gain = candidate.distance - estimator.results[at]!;
      if (gain <= gainMin * Math.abs(candidate.distance - own)) candidates[keptCount++] = candidate;
    }
    candidates.length = keptCount;
  }

  #addLink(from: number, to: number, level: number): void {
    const pages = this.#pages;
    const { words } = pages;
    const start = pages.listOf(from, level);
    const length = pages.listLength(level);
    for (let at = start; at < start + length; at++) {
      const link = words[at] || Atomics.compareExchange(words, at, 0, to);
      if (link === 0 || link === to) return;
    }
    const ranked = this.#ranked(from, [...this.#linksOf(from, level), to]);
    const { duplicates, others } = this.#separate(from, ranked);
    // A list that stayed full would be chosen anew for each further link.
    const countMax = length - (length >>> 3);
    pages.setLinks(
      from,
      level,
      this.#choose(from, others, duplicates.slice(0, length / 2), countMax),
    );
  }

  /** About 0, except with IP. */
  #ownDistanceOf(node: number): number {
    return this.#ranked(node, [node])[0]!.distance;
  }

  #linksOf(node: number, level: number): number[] {
    return this.#pages
      .linksOf(node, level, this.#job.nodeCount)
      .filter((link) => this.#isUsable(link));
  }

  #ranked(origin: number, nodes: readonly number[]): Candidate[] {
    const estimator = this.#estimator;
    const candidates: Candidate[] = [];
    estimator.from(origin);
    for (let start = 0; start < nodes.length; start += batchMax) {
      const count = Math.min(batchMax, nodes.length - start);
      for (let at = 0; at < count; at++) estimator.batch[at] = nodes[start + at]!;
      estimator.estimate(count);
      for (let at = 0; at < count; at++) {
        candidates.push({ node: nodes[start + at]!, distance: estimator.results[at]! });
      }
    }
    return candidates.sort((a, b) => a.distance - b.distance);
  }

  #isUsable(node: number): boolean {
    const state = this.#pages.stateOf(node);
    return state === states.linked || state === states.linking;
  }
}
