/** Which dispatches this process has seen, works on, or holds a result for. No I/O. */

import type { ToolFailure } from "./error.js";
import type { ToolResult } from "./gen/aesp/v1/runtime_pb.js";

/** How many dispatches are remembered after they ended, for the report after a reconnect. */
const SEEN = 65_536;

/**
 * What to do with a call that arrived: run it; nothing, as it runs already; nothing, as it was answered and acknowledged, or its result had
 * to be given up; refuse it, as more calls run than this Runtime gave credits for; or answer it again.
 */
export type Begin = Running | "running" | "over" | "full" | ToolResult;

/** A call that runs. */
export class Running {
  readonly #stop = new AbortController();

  constructor(
    public generation: number,
    readonly streaming: boolean,
  ) {}

  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  /** Tells it to stop, once, and why. */
  stop(why: ToolFailure): void {
    this.#stop.abort(why);
  }
}

interface Held {
  generation: number;
  readonly result: ToolResult;
  readonly size: number;
}

/** Returns a dispatch's id as a key. */
export function key(dispatchId: Uint8Array): string {
  return Buffer.from(dispatchId).toString("hex");
}

/** The ledger. `generation` numbers the connections of this process. Maps keep the order in which things came. */
export class Ledger {
  readonly running = new Map<string, Running>();
  readonly #held = new Map<string, Held>();
  readonly #seen = new Set<string>();
  #bytes = 0;

  constructor(
    private readonly limit: number,
    private readonly maxResults = 4096,
    private readonly maxBytes = 64 << 20,
  ) {}

  /** Takes a call that arrived on a connection. */
  begin(dispatch: string, generation: number, streaming: boolean): Begin {
    const open = this.running.get(dispatch) ?? this.#held.get(dispatch);
    if (open) {
      open.generation = generation;
      return open instanceof Running ? "running" : open.result;
    }
    if (this.#seen.has(dispatch)) return "over";
    this.#remember(dispatch);
    if (this.running.size >= this.limit) return "full";
    const running = new Running(generation, streaming);
    this.running.set(dispatch, running);
    return running;
  }

  /** Keeps the result of a call until it is acknowledged. Returns the connection to send it on first. */
  finish(generation: number, result: ToolResult): number {
    const dispatch = key(result.dispatchId);
    const owner = this.running.get(dispatch)?.generation ?? generation;
    this.running.delete(dispatch);
    this.acknowledge(dispatch);
    const size = result.result?.contentJson.length ?? 0;
    this.#held.set(dispatch, { generation: owner, result, size });
    this.#bytes += size;
    // The oldest are given up when too many are kept.
    for (const oldest of this.#held.keys()) {
      const fits = this.#held.size <= this.maxResults && (this.#bytes <= this.maxBytes || this.#held.size === 1);
      if (fits) break;
      this.acknowledge(oldest);
    }
    return owner;
  }

  /** Forgets the result of a call: the Host has it, or will never want it. */
  acknowledge(dispatch: string): void {
    this.#bytes -= this.#held.get(dispatch)?.size ?? 0;
    this.#held.delete(dispatch);
  }

  /** Tells all calls to stop. */
  stopAll(why: ToolFailure): void {
    for (const running of this.running.values()) running.stop(why);
  }

  /** Stops the streams of a connection that is gone: chunks that were lost can't be sent again. */
  stopStreams(generation: number, why: ToolFailure): void {
    for (const running of this.running.values()) {
      if (running.streaming && running.generation === generation) running.stop(why);
    }
  }

  /** Returns the results that connections which are gone left behind, oldest first, and lets `generation` answer for them. */
  redeliver(generation: number, isLive: (generation: number) => boolean): ToolResult[] {
    const results: ToolResult[] = [];
    for (const open of [...this.running.values(), ...this.#held.values()]) {
      if (isLive(open.generation)) continue;
      open.generation = generation;
      if (!(open instanceof Running)) results.push(open.result);
    }
    return results;
  }

  /** The dispatches that this process has seen. */
  get seen(): string[] {
    return [...this.#seen];
  }

  /** Returns whether no call of a connection, or of any, runs or waits for its acknowledgement. */
  isIdle(generation?: number): boolean {
    if (generation === undefined) return this.running.size + this.#held.size === 0;
    return [...this.running.values(), ...this.#held.values()].every((open) => open.generation !== generation);
  }

  #remember(dispatch: string): void {
    this.#seen.add(dispatch);
    if (this.#seen.size <= SEEN) return;
    // A dispatch that is still open is not forgotten before a newer one that has ended.
    for (const old of this.#seen) {
      if (old !== dispatch && !this.running.has(old) && !this.#held.has(old)) {
        this.#seen.delete(old);
        return;
      }
    }
  }
}
