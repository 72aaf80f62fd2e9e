import { inspect } from "node:util";
import type { JsonObject } from "@bufbuild/protobuf";

import type { CallOptions, CallResult, Session } from "./session.js";

/** What a tool may know of the call that it serves, and do for it. */
export interface CallContext {
  /** The caller's name of the call, unique in its session only. */
  readonly invocationId: string;
  /** Names the request in the Host's logs; put it in yours. */
  readonly correlationId: string;
  /** The parent for the spans of this call (W3C Trace Context), if it is in a trace. */
  readonly traceparent?: string;
  readonly tenantId: string;
  readonly sessionId: string;
  readonly tool: string;
  readonly version: string;
  /** In how many calls this one is nested. */
  readonly depth: number;
  /** Whether the caller reads chunks. */
  readonly streaming: boolean;
  /** Aborted when nobody waits for the call any more. The function goes on: it has to look. */
  readonly signal: AbortSignal;
  /** Sends one chunk of a streaming tool; waits while the connection is busy. Does nothing when the caller reads no chunks. */
  send(chunk: unknown): Promise<void>;
  /**
   * Calls another tool: as this Runtime, on behalf of the caller, in the same session. The Host checks the permissions of both. The call
   * can't outlast this one.
   */
  call(name: string, args?: JsonObject): Promise<CallResult>;
}

/** The context that a tool's function gets. A program that makes its own `CallContext` adds this member only for tools that use it. */
export interface MeteredContext extends CallContext {
  /**
   * Adds to what this call has used of a unit, such as `token`. The Host charges it by the rate card, up to the contract's cap. Throws a
   * `RangeError` unless `quantity` is a safe integer or a bigint from 0 to 2^64 - 1.
   */
  reportUsage(unit: string, quantity: number | bigint): void;
}

const MAX_QUANTITY = 2n ** 64n - 1n;

/** The units that a tool has reported. */
export class Usage {
  readonly #used = new Map<string, bigint>();

  /** Adds to a unit's total, which saturates. Refuses here what could not be encoded in the result. */
  add(unit: string, quantity: number | bigint): void {
    if (typeof unit !== "string") throw new TypeError(`the unit of usage must be a string, not ${inspect(unit)}`);
    const whole = typeof quantity === "bigint" || Number.isSafeInteger(quantity);
    if (!whole || quantity < 0 || quantity > MAX_QUANTITY) {
      throw new RangeError(`the quantity of "${unit}" must be a safe integer or a bigint from 0 to 2^64 - 1, not ${inspect(quantity)}`);
    }
    const total = (this.#used.get(unit) ?? 0n) + BigInt(quantity);
    this.#used.set(unit, total < MAX_QUANTITY ? total : MAX_QUANTITY);
  }

  /** Returns what was reported so far. */
  totals(): Record<string, bigint> {
    return Object.fromEntries(this.#used);
  }
}

/** Returns the context of a tool that runs at the agent. */
export function localContext(
  session: Session,
  tool: string,
  permit: { invocationId: string; correlationId: string },
  usage: Usage,
): MeteredContext {
  const { invocationId, correlationId } = permit;
  return {
    invocationId,
    correlationId,
    tenantId: session.tenantId,
    sessionId: session.id,
    tool,
    version: "",
    depth: 0,
    streaming: false,
    signal: new AbortController().signal,
    send: async () => {},
    call: (name, args = {}, options: CallOptions = {}) => session.call(name, args, options),
    reportUsage: (unit, quantity) => usage.add(unit, quantity),
  };
}
