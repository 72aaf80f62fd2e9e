/** The Host's end of the wire, as tests want it: what the SDK does when a node is busy, frozen or gone. */

import { execFileSync } from "node:child_process";
import { EventEmitter, on, once } from "node:events";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  create,
  type DescMessage,
  type DescMethod,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import { BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { type Any, AnySchema, anyPack } from "@bufbuild/protobuf/wkt";
import { Metadata, Server, ServerCredentials, type ServerDuplexStream, type ServiceError, status } from "@grpc/grpc-js";

import { AgentService, type InvokeRequest, InvokeResponseSchema, SessionSchema } from "../src/gen/aesp/v1/agent_pb.js";
import { EnterpriseAuthenticationService, TokenResponseSchema } from "../src/gen/aesp/v1/authentication_pb.js";
import { ResultStatus } from "../src/gen/aesp/v1/common_pb.js";
import { EnterpriseErrorSchema, ErrorCode } from "../src/gen/aesp/v1/error_pb.js";
import { type HostFrame, HostFrameSchema, type RuntimeFrame, RuntimeService } from "../src/gen/aesp/v1/runtime_pb.js";
import type { Code } from "../src/index.js";
import { encode } from "../src/json.js";

export const API_KEY = "aesp_key";

/** A certificate authority for one test, with files as the SDK reads them. */
export class Pki {
  readonly folder = mkdtempSync(join(tmpdir(), "aesp-pki-"));
  readonly ca = join(this.folder, "ca.pem");

  constructor() {
    const request = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2"];
    this.#openssl(...request, "-subj", "/CN=ca", "-keyout", "ca.key", "-out", "ca.pem");
    for (const name of ["client", "server"]) this.issue(name);
  }

  issue(name: string): void {
    writeFileSync(join(this.folder, "names"), "subjectAltName=IP:127.0.0.1");
    const key = ["req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", `/CN=${name}`];
    this.#openssl(...key, "-keyout", `${name}.key`, "-out", `${name}.csr`);
    const sign = ["x509", "-req", "-days", "1", "-CA", "ca.pem", "-CAkey", "ca.key", "-CAcreateserial", "-extfile", "names"];
    this.#openssl(...sign, "-in", `${name}.csr`, "-out", `${name}.pem`);
  }

  get identity() {
    return { ca: this.ca, certificate: join(this.folder, "client.pem"), key: join(this.folder, "client.key") };
  }

  read(file: string): Buffer {
    return readFileSync(join(this.folder, file));
  }

  #openssl(...args: string[]): void {
    execFileSync("openssl", args, { cwd: this.folder, stdio: "ignore" });
  }
}

type Refusal = MessageInitShape<typeof EnterpriseErrorSchema>;

/** What the Host refuses with, as gRPC carries it. */
export function refusal(code: Code, details: Refusal = {}, grpc = status.UNAVAILABLE): Partial<ServiceError> {
  const error = create(EnterpriseErrorSchema, { code: ErrorCode[code], message: "no", ...details });
  const any: Any = anyPack(EnterpriseErrorSchema, error);
  const rich = new BinaryWriter().tag(3, WireType.LengthDelimited).bytes(toBinary(AnySchema, any)).finish();
  const metadata = new Metadata();
  metadata.set("grpc-status-details-bin", Buffer.from(rich));
  return { code: grpc, details: "no", metadata };
}

/** One node. */
export class Stub {
  readonly server = new Server();
  readonly heard: { method: string; token: string; what: string }[] = [];
  readonly refusals = new Map<string, Partial<ServiceError>[]>();
  readonly #runtimes = new EventEmitter();
  readonly #arrivals = on(this.#runtimes, "runtime");
  url = "";
  /** What a login gives for its renewal. */
  refreshToken = "";

  static async start(pki: Pki): Promise<Stub> {
    const stub = new Stub();
    const { method } = AgentService;
    stub.#unary(method.getSession, "sessionId", (request) => create(SessionSchema, { sessionId: request["sessionId"] as string }));
    stub.#unary(method.invoke, "invocationId", (request) => {
      const { invocationId, call } = request as unknown as InvokeRequest;
      const result = { status: ResultStatus.SUCCESS, contentJson: call?.argsJson ?? new Uint8Array() };
      return create(InvokeResponseSchema, { invocationId, result, eventId: "evt" });
    });
    stub.#unary(EnterpriseAuthenticationService.method.authenticateServiceAccount, "apiKey", () =>
      create(TokenResponseSchema, {
        accessToken: `login-${stub.of("AuthenticateServiceAccount").length}`,
        refreshToken: stub.refreshToken,
        expiresInSeconds: 3600,
      }),
    );
    stub.#unary(EnterpriseAuthenticationService.method.refreshToken, "refreshToken", () =>
      create(TokenResponseSchema, { accessToken: "renewed", refreshToken: "second", expiresInSeconds: 3600 }),
    );
    stub.#add(RuntimeService.method.connect, (stream: ServerDuplexStream<RuntimeFrame, HostFrame>) => {
      stub.#runtimes.emit("runtime", new Peer(stream));
    });
    const pair = { private_key: pki.read("server.key"), cert_chain: pki.read("server.pem") };
    const credentials = ServerCredentials.createSsl(pki.read("ca.pem"), [pair], false);
    const port = await new Promise<number>((resolve, reject) => {
      // An address, not a name: for "localhost" the port is chosen on one family, and another process may have it on the other.
      stub.server.bindAsync("127.0.0.1:0", credentials, (error, bound) => (error ? reject(error) : resolve(bound)));
    });
    stub.url = `https://127.0.0.1:${port}`;
    return stub;
  }

  of(method: string) {
    return this.heard.filter((heard) => heard.method === method);
  }

  kill(): void {
    this.server.forceShutdown();
  }

  async runtime(): Promise<Peer> {
    const { value } = await this.#arrivals.next();
    return value?.[0] as Peer;
  }

  #unary(method: DescMethod, key: string, answer: (request: Record<string, unknown>) => unknown): void {
    this.#add(method, (call: { request: Record<string, unknown>; metadata: Metadata }, done: (...answer: unknown[]) => void) => {
      const token = String(call.metadata.get("authorization")[0] ?? "");
      this.heard.push({ method: method.name, token, what: String(call.request[key]) });
      const refused = this.refusals.get(method.name)?.shift();
      if (refused) done(refused);
      else done(null, answer(call.request));
    });
  }

  #add(method: DescMethod, handler: unknown): void {
    const streams = method.methodKind === "bidi_streaming";
    const definition = {
      path: `/${method.parent.typeName}/${method.name}`,
      requestStream: streams,
      responseStream: streams,
      requestSerialize: () => Buffer.alloc(0),
      requestDeserialize: (bytes: Buffer) => fromBinary(method.input, bytes),
      responseSerialize: (message: MessageShape<DescMessage>) => Buffer.from(toBinary(method.output, message)),
      responseDeserialize: () => undefined,
    };
    this.server.addService({ [method.localName]: definition }, { [method.localName]: handler as never });
  }
}

type Sent = NonNullable<MessageInitShape<typeof HostFrameSchema>["frame"]>;
type Received = RuntimeFrame["frame"];
type Contents = { [F in Received as F["case"] extends string ? F["case"] : never]: F["value"] };

/** The Host's end of one Runtime's connection. */
export class Peer {
  answersHeartbeats = true;
  leaseRemainingMs: number | undefined;
  readonly #frames: AsyncIterator<RuntimeFrame>;

  constructor(readonly stream: ServerDuplexStream<RuntimeFrame, HostFrame>) {
    stream.on("error", () => {});
    this.#frames = stream[Symbol.asyncIterator]();
  }

  /** Returns the next frame, or nothing when the connection is over. Answers heartbeats on the way. */
  async next(): Promise<Received | undefined> {
    for (;;) {
      const frame = await this.#frames.next().then(
        ({ value, done }) => (done ? undefined : (value as RuntimeFrame).frame),
        () => undefined,
      );
      if (frame?.case !== "heartbeat" || !this.answersHeartbeats) return frame;
      this.send({ case: "heartbeat", value: frame.value });
    }
  }

  async expect<K extends keyof Contents>(wanted: K): Promise<Contents[K]> {
    const frame = await this.next();
    if (frame?.case !== wanted) throw new Error(`${wanted} was due, but ${frame?.case} came`);
    return frame.value as Contents[K];
  }

  send(frame: Sent): void {
    const left = this.leaseRemainingMs === undefined ? {} : { leaseRemainingMs: this.leaseRemainingMs };
    this.stream.write(create(HostFrameSchema, { frame, ...left }));
  }

  /** Accepts the Runtime and everything that it offers. */
  async welcome(terms: { leaseMs?: number; heartbeatMs?: number } = {}) {
    const announced = await this.expect("announce");
    this.send({ case: "announced", value: { connectionId: "con_stub", ...terms } });
    let offer = await this.next();
    const reported = offer?.case === "report" ? offer.value : undefined;
    if (reported) offer = await this.next();
    if (offer?.case !== "fulfill") throw new Error(`nothing is offered, but ${offer?.case} came`);
    this.send({ case: "fulfilled", value: { fulfilled: offer.value.toolNames } });
    return { announced, offered: offer.value.toolNames, reported };
  }

  /** Sends a call under the dispatch id that `n` makes. */
  call(n: number, name: string, args: unknown = {}, options: { deadlineMs?: number; streaming?: boolean } = {}): void {
    const call = { name, argsJson: encode(args) };
    this.send({ case: "call", value: { invocationId: `inv-${n}`, dispatchId: dispatch(n), call, ...options } });
  }

  /** Returns the next result: which call's, and its JSON or the type of its failure. */
  async result(): Promise<[number, string]> {
    const { dispatchId, result } = await this.expect("result");
    return [dispatchId[0] ?? -1, result?.error?.type ?? Buffer.from(result?.contentJson ?? []).toString()];
  }

  acknowledge(...numbers: number[]): void {
    for (const n of numbers) this.send({ case: "ack", value: { dispatchId: dispatch(n) } });
  }

  async closed(): Promise<void> {
    if (!this.stream.cancelled) await once(this.stream, "cancelled");
  }
}

export function dispatch(n: number): Uint8Array {
  return new Uint8Array(16).fill(n);
}
