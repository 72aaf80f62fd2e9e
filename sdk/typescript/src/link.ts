/** One connection to one node: announced, then served until either side ends it. */

import { create } from "@bufbuild/protobuf";
import type { ClientDuplexStream, ServiceError } from "@grpc/grpc-js";

import { Connection } from "./connection.js";
import type { Endpoint } from "./endpoint.js";
import { AespError, ToolFailure } from "./error.js";
import {
  type AnnounceRuntimeResponse,
  type CancelCall,
  type FulfillToolsResponse,
  type GoAway,
  type Heartbeat,
  type HostFrame,
  type RegisterToolsResponse,
  type RuntimeFrame,
  RuntimeFrameSchema,
  RuntimeService,
  type ToolCall,
} from "./gen/aesp/v1/runtime_pb.js";
import { Lease } from "./lease.js";
import { key } from "./ledger.js";
import { backoff } from "./retry.js";
import type { Frame, Shared } from "./shared.js";
import { FRESH, sameTool } from "./status.js";
import type { Tls } from "./tls.js";

const HANDSHAKE_LIMIT_MS = 10_000;
const DEFAULT_HEARTBEAT_MS = 5_000;
/** A link that is silent for so many heartbeats is given up, or for so many leases, if that is longer: by then others own what the node owned. */
const SILENT_HEARTBEATS = 6;
const SILENT_LEASES = 3;
/** How long calls of a node in doubt wait for its answer: a lease, within these. */
const HOLD_MS = 100;
const HOLD_LONGEST_MS = 1_000;
/** How long an older connection stays after the newer one offers the tools, so that every node hears of that first. */
const OVERLAP_MS = 250;
const REOFFER_BASE_MS = 2_000;
const REOFFER_LONGEST_MS = 60_000;

type Stream = ClientDuplexStream<RuntimeFrame, HostFrame>;

export class Link {
  readonly #ending = Promise.withResolvers<AespError | undefined>();
  readonly #asking = Promise.withResolvers<string>();
  /** Settles when the link is over: with nothing if it was left on purpose, or with what broke it. */
  readonly ended: Promise<AespError | undefined> = this.#ending.promise;
  /** Settles when the Host wants the Runtime to leave, with the reason. The link serves until `leave`. */
  readonly asked: Promise<string> = this.#asking.promise;
  /** Older links, which leave once this one offers the tools. */
  succeeded: readonly Link[] = [];
  isOver = false;

  #wasAsked = false;
  readonly #lease: Lease;
  readonly #heartbeatMs: number;
  /** Counted in heartbeats: after a stall of this process, what the Host has sent meanwhile is still unread. */
  #silenceMs = 0;
  readonly #timers = new Set<NodeJS.Timeout>();
  /** Calls that came while the node was in doubt, and when. Until they begin they count as not received. */
  #held: { readonly since: number; readonly call: ToolCall }[] = [];
  #holdTimer: NodeJS.Timeout | undefined;
  #rejections = 0;
  readonly #develops: boolean;
  /** The heartbeat that was sent after the word that it leaves; once answered, no call is on its way any more. */
  #leaving: bigint | undefined;
  #lastWordAnswered = false;

  private constructor(
    private readonly shared: Shared,
    readonly generation: number,
    private readonly connection: Connection,
    private readonly stream: Stream,
    announced: AnnounceRuntimeResponse,
  ) {
    this.#lease = new Lease(announced.leaseMs, performance.now(), Math.random());
    this.#heartbeatMs = announced.heartbeatMs || DEFAULT_HEARTBEAT_MS;
    this.#develops = announced.featureConfig["runtime.mode"] === "DEVELOPMENT";
    void this.ended.then(() => this.#close());
    this.#introduce(announced.connectionId);
  }

  get endpoint(): Endpoint {
    return this.connection.endpoint;
  }

  /** Announces the Runtime over a fresh connection, and serves it from then on. */
  static async open(shared: Shared, endpoint: Endpoint, tls: Tls, generation: number, limitMs: number): Promise<Link> {
    const connection = await Connection.open(endpoint, tls, limitMs);
    const stream = connection.bidirectional(RuntimeService.method.connect);
    // Errors come to whoever listens then; without a listener they would end the process.
    stream.on("error", () => {});
    try {
      stream.write(create(RuntimeFrameSchema, { frame: { case: "announce", value: shared.announcement } }));
      return new Link(shared, generation, connection, stream, announced(await first(stream)));
    } catch (error) {
      stream.cancel();
      connection.close();
      if (error instanceof AespError) throw error;
      throw AespError.fromStatus(error as ServiceError);
    }
  }

  /** Reports what this process has seen before, offers the tools, and delivers what was not acknowledged. */
  #introduce(connectionId: string): void {
    const { shared, stream } = this;
    stream.on("data", (frame: HostFrame) => this.#take(frame));
    stream.on("error", (error: ServiceError) => this.#end(AespError.fromStatus(error)));
    stream.on("end", () => this.#end(this.#leaving === undefined ? lost("the Host ended the connection") : undefined));
    if (this.generation > 0) {
      const bytes = (ids: Iterable<string>) => Array.from(ids, (id) => Buffer.from(id, "hex"));
      const value = { seen: bytes(shared.ledger.seen), running: bytes(shared.ledger.running.keys()) };
      this.send({ case: "report", value });
    }
    shared.links.set(this.generation, this);
    const state = shared.drainReason === undefined ? "serving" : "draining";
    shared.board.change({ ...FRESH, state, endpoint: this.endpoint.url, connectionId, lastError: undefined });
    if (shared.drainReason === undefined) {
      this.send(shared.fulfill(shared.tools.keys()));
      for (const [sessionId, tools] of shared.registered) this.send(shared.registration(sessionId, tools));
    }
    for (const result of shared.ledger.redeliver(this.generation, (other) => shared.links.has(other))) {
      this.send({ case: "result", value: result });
    }
    stream.resume();
    this.#beat();
    if (shared.drainReason !== undefined) this.leave(shared.drainReason);
  }

  #close(): void {
    this.isOver = true;
    for (const timer of this.#timers) clearTimeout(timer);
    this.shared.links.delete(this.generation);
    this.shared.ledger.stopStreams(this.generation, gone());
    this.stream.cancel();
    // Those who wait for it to take a chunk.
    this.stream.emit("drain");
    this.connection.close();
  }

  /** Ends the link as it stands. */
  abandon(): void {
    this.#end();
  }

  /** Sends a frame. It may be lost with the connection. */
  send(frame: Frame): boolean {
    return !this.isOver && this.stream.write(create(RuntimeFrameSchema, { frame }));
  }

  /** Sends a frame, and waits while the connection is busy. */
  async sent(frame: Frame): Promise<void> {
    if (!this.send(frame) && !this.isOver) await new Promise<void>((resolve) => this.stream.once("drain", resolve));
    if (this.isOver) throw gone();
  }

  /** Takes no new calls; the link ends when the Host has acknowledged every result. */
  leave(reason: string): void {
    if (this.#leaving !== undefined) return;
    this.send({ case: "draining", value: { reason } });
    this.#leaving = this.#question();
  }

  /** Ends a link that leaves and has nothing open. */
  leaveIfDone(): void {
    if (this.#lastWordAnswered && !this.#held.length && this.shared.ledger.isIdle(this.generation)) this.#end();
  }

  #end(reason?: AespError): void {
    this.#ending.resolve(reason);
  }

  /** Does something later, if the link is still there. */
  #later(ms: number, action: () => void): NodeJS.Timeout {
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      action();
    }, ms);
    this.#timers.add(timer);
    return timer;
  }

  #beat(): void {
    const limit = Math.max(this.#heartbeatMs * SILENT_HEARTBEATS, this.#lease.length * SILENT_LEASES);
    if (this.#silenceMs >= limit) this.#end(lost("the Host is silent"));
    this.#silenceMs += this.#heartbeatMs;
    this.#question();
    this.#later(this.#heartbeatMs, () => this.#beat());
  }

  #question(): bigint {
    const sequence = this.#lease.ask(performance.now());
    this.send({ case: "heartbeat", value: { sequence, sentAtMs: BigInt(Date.now()) } });
    return sequence;
  }

  #take({ frame, leaseRemainingMs: left }: HostFrame): void {
    this.#silenceMs = 0;
    const answers = frame.case === "heartbeat" && this.#lease.isOwn(frame.value.sequence);
    // One that may have lost its lease is asked at once; its calls wait for the answer.
    if (!answers && this.#lease.hear(performance.now(), left)) this.#question();
    switch (frame.case) {
      case "call":
        this.#called(frame.value, left);
        break;
      case "ack":
        this.shared.acknowledge(frame.value.dispatchId);
        break;
      case "heartbeat":
        this.#beaten(frame.value, left);
        break;
      case "cancel":
        this.#cancelled(frame.value);
        break;
      case "fulfilled":
        this.#fulfilled(frame.value);
        break;
      case "registered":
        this.#registered(frame.value);
        break;
      case "goAway":
        this.#goAway(frame.value);
        break;
      case "error":
        this.#end(AespError.fromDetails(frame.value));
        break;
      default:
    }
  }

  /** Begins a call, unless the node is in doubt: then it waits for the node's answer. */
  #called(call: ToolCall, left: number | undefined): void {
    if (!this.#lease.inDoubt) {
      this.shared.accept(this.generation, call);
    } else if (left === 0 || this.#held.length >= this.shared.announcement.initialCredits) {
      // One that says itself that its lease is over needs no question.
      this.shared.accept(this.generation, call, doubted());
    } else {
      const timeoutMs = Math.min(Math.max(this.#lease.length, HOLD_MS), HOLD_LONGEST_MS);
      this.#holdTimer ??= this.#later(timeoutMs, () => this.#release(doubted()));
      this.#held.push({ since: performance.now(), call });
    }
  }

  /** Begins what was held, or refuses it. The time that a call was held is its own. */
  #release(refusal?: ToolFailure): void {
    clearTimeout(this.#holdTimer);
    this.#holdTimer = undefined;
    const held = this.#held;
    this.#held = [];
    for (const { since, call } of held) {
      const left = call.deadlineMs - Math.floor(performance.now() - since);
      this.shared.accept(this.generation, { ...call, deadlineMs: call.deadlineMs && Math.max(left, 1) }, refusal);
    }
  }

  #beaten(heartbeat: Heartbeat, left: number | undefined): void {
    const beat = this.#lease.beat(performance.now(), heartbeat.sequence, left);
    if (beat === "question") this.send({ case: "heartbeat", value: heartbeat });
    if (beat !== "answer") return;
    if (!this.#lease.inDoubt) this.#release();
    if (this.#leaving !== undefined && heartbeat.sequence >= this.#leaving) {
      this.#lastWordAnswered = true;
      this.leaveIfDone();
    }
  }

  #cancelled({ dispatchId, reason }: CancelCall): void {
    const why = new ToolFailure(`the call was cancelled: ${reason}`, "CANCELLED");
    const dispatch = key(dispatchId);
    const place = this.#held.findIndex(({ call }) => key(call.dispatchId) === dispatch);
    const [held] = place < 0 ? [] : this.#held.splice(place, 1);
    if (held) this.shared.accept(this.generation, held.call, why);
    else this.shared.ledger.running.get(dispatch)?.stop(why);
  }

  #fulfilled(answer: FulfillToolsResponse): void {
    // Whatever becomes of this link.
    for (const older of this.succeeded) setTimeout(() => older.leave("the Runtime serves at another node"), OVERLAP_MS);
    this.succeeded = [];
    const status = this.shared.board.status;
    // A tool that was withdrawn while the answer was on its way must not be offered again.
    const granted = answer.fulfilled.filter((name) => this.shared.isOffered(name));
    const refused = answer.rejected.map(({ name }) => name).filter((name) => this.shared.tools.has(name));
    const fulfilled = [...status.fulfilled].filter((tool) => !refused.some((name) => sameTool(name, tool)));
    const rejected = [...status.rejected].filter(([name]) => !granted.some((tool) => sameTool(name, tool)));
    for (const { name, reason } of answer.rejected) {
      const tool = this.shared.tools.get(name);
      if (!tool) continue;
      if (this.#develops && !status.rejected.has(name)) {
        console.warn(`DEVELOPMENT: ${name} is served under its own draft: ${reason}`);
        this.send(this.shared.registration("", new Map([[name, tool]])));
      } else if (status.rejected.get(name) !== reason) console.warn(`the Host does not let this Runtime fulfil ${name}: ${reason}`);
      rejected.push([name, reason]);
    }
    this.shared.board.change({ fulfilled: new Set([...fulfilled, ...granted]), rejected: new Map(rejected) });
    // An administrator may allow later what is refused now.
    this.#rejections = rejected.length ? this.#rejections + 1 : 0;
    if (rejected.length) {
      this.#later(backoff(REOFFER_BASE_MS, REOFFER_LONGEST_MS, this.#rejections), () => {
        if (this.#leaving === undefined) this.send(this.shared.fulfill(this.shared.board.status.rejected.keys()));
      });
    }
  }

  #registered(answer: RegisterToolsResponse): void {
    const { registered, notRegistered } = this.shared.board.status;
    const refused = new Map(answer.rejected.map(({ name, reason }) => [name, reason]));
    for (const [name, reason] of refused) console.warn(`the Host does not register ${name}: ${reason}`);
    this.shared.board.change({
      registered: new Set([...[...registered].filter((name) => !refused.has(name)), ...answer.registered]),
      notRegistered: new Map([...[...notRegistered].filter(([name]) => !answer.registered.includes(name)), ...refused]),
    });
  }

  #goAway({ reason, graceMs }: GoAway): void {
    if (graceMs) this.#later(graceMs, () => this.#end());
    if (this.#wasAsked) {
      // Asked again: the node gives it no more calls.
      this.leave(reason);
    }
    this.#wasAsked = true;
    this.#asking.resolve(reason);
  }
}

/** Waits for the first frame, and keeps those that follow for whoever listens next. */
function first(stream: Stream): Promise<HostFrame> {
  return new Promise((resolve, reject) => {
    const late = setTimeout(() => reject(lost("the Host did not answer the announcement")), HANDSHAKE_LIMIT_MS);
    stream.once("data", (frame: HostFrame) => {
      clearTimeout(late);
      stream.pause();
      resolve(frame);
    });
    stream.once("error", (error) => {
      clearTimeout(late);
      reject(error);
    });
  });
}

function announced({ frame }: HostFrame): AnnounceRuntimeResponse {
  switch (frame.case) {
    case "announced":
      return frame.value;
    case "error":
      throw AespError.fromDetails(frame.value);
    case "goAway":
      throw lost(`the node goes away: ${frame.value.reason}`);
    default:
      throw lost("the Host did not answer the announcement");
  }
}

function doubted(): ToolFailure {
  return new ToolFailure("the node may have lost its lease; the tool did not run", "SERVICE_UNAVAILABLE");
}

function gone(): ToolFailure {
  return new ToolFailure("the connection to the Host ended", "TRANSPORT_ERROR");
}

function lost(reason: string): AespError {
  return new AespError("TRANSPORT_ERROR", reason);
}
