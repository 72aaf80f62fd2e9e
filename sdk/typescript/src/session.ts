import { randomBytes } from "node:crypto";
import { create, type JsonObject, type JsonValue } from "@bufbuild/protobuf";
import type { ClientReadableStream, ServiceError } from "@grpc/grpc-js";

import { Attempts } from "./attempts.js";
import type { Client, Way } from "./client.js";
import { localContext, Usage } from "./context.js";
import { AespError, ToolFailure } from "./error.js";
import {
  AgentService,
  AuthorizationStatus,
  type Invocation,
  InvocationStatus,
  type InvokeRequest,
  InvokeRequestSchema,
  type InvokeResponse,
  type InvokeStreamResponse,
  LogStatus,
  type ToolSummary,
  type Session as WireSession,
} from "./gen/aesp/v1/agent_pb.js";
import type { AuditReceipt } from "./gen/aesp/v1/audit_pb.js";
import { type FunctionResult, ResultStatus } from "./gen/aesp/v1/common_pb.js";
import { decode, encode } from "./json.js";
import { ended, perform, type Tool } from "./tool.js";

const TOOLS_A_PAGE = 1000;
/** How long past its own time limit a call waits for the Host to say that the time is over. */
const GRACE_MS = 5_000;
const HAS_RUN = "the tool has run, so check its effect before you run it again";

/** A tool as the Host offers it to the caller. */
export interface CatalogueTool {
  readonly name: string;
  readonly version: string;
  readonly description: string;
  /** JSON Schema of the arguments. */
  readonly parameters: JsonObject;
  /** JSON Schema of the result. */
  readonly returns: JsonValue;
  readonly streams: boolean;
  readonly effects: string;
  readonly risk: string;
  readonly classification: string;
  /** Whether a Runtime offers it now. */
  readonly available: boolean;
  /** Whether a Runtime registered it itself, in a tenant in DEVELOPMENT mode. */
  readonly development: boolean;
}

export interface CallOptions {
  /** The contract's version, where it is not the active one. */
  readonly version?: string;
  /** Bounds the call; the contract's own limit holds too. */
  readonly timeoutMs?: number;
  /** 1 to 64 visible ASCII characters, unique in the session. The same id with the same arguments gives the recorded outcome. */
  readonly invocationId?: string;
  /** Names the request in the Host's logs. */
  readonly correlationId?: string;
  /** Makes the call part of your trace (W3C Trace Context). */
  readonly traceparent?: string;
  /** Cancels the call at the Host. */
  readonly signal?: AbortSignal;
}

/** What came of a call that the Host let through. */
export class CallResult {
  constructor(
    /** The id under which the call is known in its session. */
    readonly invocationId: string,
    readonly correlationId: string,
    /** The audit record of this answer. */
    readonly eventId: string,
    /** Whether the outcome was recorded by an earlier attempt. */
    readonly replayed: boolean,
    /** What the Host signed when it recorded this answer: kept, it shows later that the log acknowledged it. */
    readonly receipt: AuditReceipt | undefined,
    /** The tool's result, or how it failed. */
    readonly outcome: JsonValue | ToolFailure,
  ) {}

  /** The tool's result; throws the `ToolFailure` of one that failed. */
  get content(): JsonValue {
    if (this.outcome instanceof ToolFailure) throw this.outcome;
    return this.outcome;
  }

  static fromWire(answer: InvokeResponse | InvokeStreamResponse): CallResult {
    const replayed = "replayed" in answer && answer.replayed;
    const { invocationId, correlationId, eventId, receipt, result } = answer;
    return new CallResult(invocationId, correlationId, eventId, replayed, receipt, outcome(result));
  }
}

function outcome(result: FunctionResult | undefined): JsonValue | ToolFailure {
  if (result?.status === ResultStatus.ERROR || result?.error) return ToolFailure.fromWire(result.error);
  return result?.contentJson.length ? decode(result.contentJson) : null;
}

/** Throws an error that came after a tool ran here, so that it invites no retry. */
function afterRun(error: unknown): never {
  if (!(error instanceof AespError && error.isRetryable)) throw error;
  throw new AespError(error.code, error.message, { nextStep: HAS_RUN, isRetryable: false, cause: error });
}

/** A session of the Host: bound to one tenant and one principal for life. */
export class Session {
  readonly id: string;
  readonly tenantId: string;
  /** When it ends unless it is renewed, by the Host's clock. */
  expiresAt: Date;

  constructor(
    readonly client: Client,
    session: Pick<WireSession, "sessionId" | "tenantId" | "expiresAtMs">,
  ) {
    this.id = session.sessionId;
    this.tenantId = session.tenantId;
    this.expiresAt = new Date(Number(session.expiresAtMs));
  }

  /** Returns the tools that may be called in it now. */
  async tools(): Promise<CatalogueTool[]> {
    const tools: ToolSummary[] = [];
    let cursor = "";
    do {
      const page = { limit: TOOLS_A_PAGE, cursor };
      const answer = await this.client.repeated(AgentService.method.listTools, { sessionId: this.id, page });
      tools.push(...answer.tools);
      cursor = answer.nextCursor;
    } while (cursor);
    return tools.map(({ name, version, description, effects, risk, classification, available, development, ...tool }) => ({
      name,
      version,
      description,
      parameters: decode(tool.parametersJson) as JsonObject,
      returns: tool.returnTypeJson.length ? decode(tool.returnTypeJson) : {},
      streams: tool.supportsStreaming,
      effects,
      risk,
      classification,
      available,
      development,
    }));
  }

  /**
   * Calls a tool and returns what came of it.
   *
   * The call has an id, under which it is repeated while the Host can't answer: the tool runs once. To repeat it yourself, after a crash
   * for example, give the same `invocationId` with the same arguments. Rejects with `AespError` when the Host refuses; a tool that failed
   * is in `CallResult.outcome`, and is thrown by `CallResult.content`.
   */
  async call(name: string, args: JsonObject = {}, options: CallOptions = {}): Promise<CallResult> {
    return this.callOnBehalf(name, args, options, "");
  }

  /** Calls a tool for the caller of a dispatch that a Runtime works on. */
  async callOnBehalf(name: string, args: JsonObject, options: CallOptions, dispatchId: string): Promise<CallResult> {
    const request = this.#invoke(name, args, options, dispatchId);
    const { timeoutMs, signal } = options;
    const late = new AbortController();
    const timer = timeoutMs === undefined ? undefined : setTimeout(() => late.abort(), timeoutMs + GRACE_MS);
    const cancel = () => late.abort();
    signal?.addEventListener("abort", cancel);
    if (signal?.aborted) cancel();
    const attempts = new Attempts(request);
    const send = () => attempts.watch(this.client.request(AgentService.method.invoke, request, late.signal, options.traceparent));
    try {
      return CallResult.fromWire(await this.client.attempts(send, late.signal));
    } catch (error) {
      if (!late.signal.aborted) throw error;
      if (signal?.aborted) throw new AespError("CANCELLED", "the call was cancelled here", { cause: error });
      const nextStep = `ask for the outcome with the same invocation id, ${request.invocationId}`;
      throw new AespError("DEADLINE_EXCEEDED", "the Host did not answer within the call's time", { nextStep });
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener("abort", cancel);
    }
  }

  /** Calls a tool and returns its chunks as they come: `for await (const chunk of session.stream(…))`. See `call`. */
  stream(name: string, args: JsonObject = {}, options: CallOptions = {}): CallStream {
    return new CallStream(this.client, this.#invoke(name, args, options, ""), options.signal, options.traceparent);
  }

  #invoke(name: string, args: JsonObject, options: CallOptions, onBehalfOfDispatchId: string): InvokeRequest {
    return create(InvokeRequestSchema, {
      sessionId: this.id,
      invocationId: options.invocationId ?? timedId(),
      call: { name, argsJson: encode(args), version: options.version ?? "" },
      correlationId: options.correlationId ?? "",
      // 0 would stand for the contract's own limit.
      timeoutMs: options.timeoutMs === undefined ? 0 : Math.max(1, Math.floor(options.timeoutMs)),
      onBehalfOfDispatchId,
    });
  }

  /**
   * Runs a tool here, in the agent's own process, and governed all the same.
   *
   * The Host makes every check of a call before it, and records its result after it. The result is returned once it is recorded.
   */
  async run(tool: Tool, args: JsonObject = {}): Promise<CallResult> {
    const sessionId = this.id;
    const call = { name: tool.contract.name, argsJson: encode(args) };
    const permit = await this.client.repeated(AgentService.method.authorizeToolCall, { sessionId, call });
    const { invocationId, correlationId } = permit;
    if (permit.status !== AuthorizationStatus.APPROVED) {
      const waits = permit.status === AuthorizationStatus.PENDING;
      const message = permit.error?.message || (waits ? "somebody has to approve the call" : "the call is not permitted");
      const nextStep = waits ? "repeat it once it is approved" : undefined;
      throw new AespError((permit.error?.type || "PERMISSION_DENIED") as AespError["code"], message, { nextStep, correlationId });
    }
    const started = performance.now();
    const usage = new Usage();
    const result = ended(call.name, await perform(tool, args, localContext(this, call.name, permit, usage)));
    const logging = this.client.attempts(() =>
      this.client.request(AgentService.method.logToolResult, {
        sessionId,
        invocationId,
        correlationId,
        result,
        usage: usage.totals(),
        // The Host reckons by this when the tool started: so long before the request.
        executionTimeMs: BigInt(Math.floor(performance.now() - started)),
      }),
    );
    const logged = await logging.catch(afterRun);
    const recorded = logged.status === LogStatus.LOGGED;
    // It takes each result once: the answer to an earlier attempt may have been lost.
    if (!recorded && !ENDED.includes((await this.invocation(invocationId).catch(afterRun)).status)) {
      const nextStep = `${HAS_RUN}; it has to start as soon as it is permitted`;
      throw new AespError("AUDIT_REQUIREMENT_NOT_MET", "the Host did not take the result of the tool", { nextStep });
    }
    return new CallResult(invocationId, correlationId, logged.eventId, !recorded, logged.receipt, outcome(result));
  }

  /** Cancels a call; returns whether it was running. */
  async cancel(invocationId: string): Promise<boolean> {
    const request = { sessionId: this.id, invocationId };
    return (await this.client.repeated(AgentService.method.cancelInvocation, request)).wasRunning;
  }

  /** Returns the recorded outcome of a call, or that it still runs, or that its outcome is unknown. */
  invocation(invocationId: string): Promise<Invocation> {
    return this.client.repeated(AgentService.method.getInvocation, { sessionId: this.id, invocationId });
  }

  /** Extends the session's life by its time to live, from now; returns when it ends. */
  async renew(): Promise<Date> {
    const session = await this.client.repeated(AgentService.method.renewSession, { sessionId: this.id });
    this.expiresAt = new Date(Number(session.expiresAtMs));
    return this.expiresAt;
  }

  /** Ends the session. Refused while calls run, unless `force`: then they are cancelled. Returns how many were. */
  async close({ force = false } = {}): Promise<number> {
    const request = { sessionId: this.id, force };
    return (await this.client.repeated(AgentService.method.destroySession, request)).cancelledCalls;
  }
}

const ENDED: readonly InvocationStatus[] = [InvocationStatus.INVOCATION_SUCCEEDED, InvocationStatus.INVOCATION_FAILED];

/**
 * The chunks of one call, in order. `result` is there after the last; without it the call is not answered. Leaving the loop early cancels
 * the call.
 */
export class CallStream implements AsyncIterable<JsonValue> {
  #result: CallResult | undefined;

  constructor(
    private readonly client: Client,
    private readonly request: InvokeRequest,
    private readonly signal: AbortSignal | undefined,
    private readonly traceparent?: string,
  ) {}

  /** What came of the call. */
  get result(): CallResult {
    if (this.#result) return this.#result;
    throw new AespError("OUTCOME_UNKNOWN", "the stream has not ended", { nextStep: "read it to its end first" });
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<JsonValue, void, undefined> {
    const attempts = new Attempts(this.request);
    // The checks of a call come before its first part, so their refusal may still be repeated.
    const { way, stream, parts, first } = await this.client.attempts(() => attempts.watch(this.#open()), this.signal);
    const cancel = () => stream.cancel();
    this.signal?.addEventListener("abort", cancel);
    try {
      for (let part = first; ; part = await next(parts)) {
        if (part.isFinal) {
          this.#result = CallResult.fromWire(part);
          return;
        }
        yield decode(part.payloadJson);
      }
    } catch (error) {
      throw attempts.warned(error instanceof AespError ? error : this.client.refusal(error as ServiceError, way));
    } finally {
      this.signal?.removeEventListener("abort", cancel);
      stream.cancel();
    }
  }

  async #open(): Promise<Opened> {
    const way = await this.client.way();
    const stream = way.connection.serverStream(AgentService.method.invokeStream, this.request, way.token, this.traceparent);
    const parts: AsyncIterator<InvokeStreamResponse> = stream[Symbol.asyncIterator]();
    try {
      return { way, stream, parts, first: await next(parts) };
    } catch (error) {
      throw error instanceof AespError ? error : this.client.refusal(error as ServiceError, way);
    }
  }
}

interface Opened {
  readonly way: Way;
  readonly stream: ClientReadableStream<InvokeStreamResponse>;
  readonly parts: AsyncIterator<InvokeStreamResponse>;
  readonly first: InvokeStreamResponse;
}

async function next(parts: AsyncIterator<InvokeStreamResponse>): Promise<InvokeStreamResponse> {
  const { value, done } = await parts.next();
  if (done) throw new AespError("TRANSPORT_ERROR", "the stream broke off before its end");
  return value;
}

/** Draws an invocation id that begins with the time: the Host stores such outcomes side by side. */
function timedId(): string {
  const drawn = (BigInt(Date.now()) << 80n) | BigInt(`0x${randomBytes(10).toString("hex")}`);
  // 26 digits of base 32 have two bits more than the id.
  return `ivk_${(drawn << 2n).toString(32).padStart(26, "0")}`;
}
