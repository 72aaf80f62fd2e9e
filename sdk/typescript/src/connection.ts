/** Connections to nodes: one at a time, to whichever answered last. */

import { isIP } from "node:net";
import { checkServerIdentity, connect, type PeerCertificate, type SecureContext, type TLSSocket } from "node:tls";
import {
  create,
  type DescMessage,
  type DescMethodBiDiStreaming,
  type DescMethodServerStreaming,
  type DescMethodUnary,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from "@bufbuild/protobuf";
import {
  Client as Channel,
  type ClientDuplexStream,
  type ClientOptions,
  type ClientReadableStream,
  connectivityState,
  credentials,
  Metadata,
} from "@grpc/grpc-js";

import type { Endpoint } from "./endpoint.js";
import { AespError } from "./error.js";
import { LOOK_MS, type Tls } from "./tls.js";

const MAX_MESSAGE_BYTES = 32 << 20;

const OPTIONS: ClientOptions = {
  // A connection of its own, which is not another channel's to the same node.
  "grpc.use_local_subchannel_pool": 1,
  "grpc.enable_http_proxy": 0,
  "grpc.enable_retries": 0,
  "grpc.keepalive_time_ms": 10_000,
  "grpc.keepalive_timeout_ms": 10_000,
  "grpc.keepalive_permit_without_calls": 1,
  "grpc.max_receive_message_length": MAX_MESSAGE_BYTES,
  "grpc.max_send_message_length": MAX_MESSAGE_BYTES,
  "grpc.primary_user_agent": "aesp-typescript",
};

/** How long a node has to say that it does not take our certificate. */
const OBJECTION_MS = 500;

/** An established connection. Once it is broken nobody uses it again: whoever held it chooses the next node. */
export class Connection {
  private constructor(
    readonly endpoint: Endpoint,
    private readonly channel: Channel,
  ) {}

  /** Connects within `limitMs`. */
  static async open(endpoint: Endpoint, tls: Tls, limitMs: number): Promise<Connection> {
    const until = Date.now() + limitMs;
    const context = tls.context();
    await greet(connect({ ...endpointOptions(endpoint), secureContext: context, ALPNProtocols: ["h2"] }), endpoint, limitMs);
    const channel = channelTo(endpoint, context);
    return new Promise((resolve, reject) => {
      channel.waitForReady(until, (error) => {
        if (!error) return resolve(new Connection(endpoint, channel));
        channel.close();
        reject(unreachable(endpoint, "no answer within the time limit", error));
      });
    });
  }

  /** Whether it has not broken. */
  get isLive(): boolean {
    return this.channel.getChannel().getConnectivityState(false) === connectivityState.READY;
  }

  /** Lets requests under way end. */
  close(): void {
    this.channel.close();
  }

  /** Sends one request; aborting the signal cancels it at the Host, too. Rejects with gRPC's own error. */
  unary<I extends DescMessage, O extends DescMessage>(
    method: DescMethodUnary<I, O>,
    request: MessageInitShape<I>,
    token: string | undefined,
    signal?: AbortSignal,
    traceparent?: string,
  ): Promise<MessageShape<O>> {
    return new Promise((resolve, reject) => {
      const cancel = () => call.cancel();
      const metadata = headers(token, traceparent);
      const call = this.channel.makeUnaryRequest(...form(method), create(method.input, request), metadata, (error, answer) => {
        signal?.removeEventListener("abort", cancel);
        if (answer) resolve(answer);
        else reject(error);
      });
      signal?.addEventListener("abort", cancel);
      if (signal?.aborted) cancel();
    });
  }

  serverStream<I extends DescMessage, O extends DescMessage>(
    method: DescMethodServerStreaming<I, O>,
    request: MessageInitShape<I>,
    token: string | undefined,
    traceparent?: string,
  ): ClientReadableStream<MessageShape<O>> {
    return this.channel.makeServerStreamRequest(...form(method), create(method.input, request), headers(token, traceparent));
  }

  bidirectional<I extends DescMessage, O extends DescMessage>(
    method: DescMethodBiDiStreaming<I, O>,
  ): ClientDuplexStream<MessageShape<I>, MessageShape<O>> {
    return this.channel.makeBidiStreamRequest(...form(method), new Metadata());
  }
}

type Method<I extends DescMessage, O extends DescMessage> =
  DescMethodUnary<I, O> | DescMethodServerStreaming<I, O> | DescMethodBiDiStreaming<I, O>;

/** Returns what gRPC must know of a method. */
function form<I extends DescMessage, O extends DescMessage>(method: Method<I, O>) {
  return [
    `/${method.parent.typeName}/${method.name}`,
    (message: MessageShape<I>) => Buffer.from(toBinary(method.input, message)),
    (bytes: Buffer): MessageShape<O> => fromBinary(method.output, bytes),
  ] as const;
}

function headers(token: string | undefined, traceparent: string | undefined): Metadata {
  const metadata = new Metadata();
  if (token) metadata.set("authorization", `Bearer ${token}`);
  if (traceparent) metadata.set("traceparent", traceparent);
  return metadata;
}

/** gRPC sends the host as the server's name, which Node.js refuses for an address. The certificate is still compared with the host. */
function channelTo({ authority, host }: Endpoint, context: SecureContext): Channel {
  const verification = { checkServerIdentity: (_: string, certificate: PeerCertificate) => checkServerIdentity(host, certificate) };
  const options = isIP(host) ? { ...OPTIONS, "grpc.ssl_target_name_override": "ip-address.invalid" } : OPTIONS;
  return new Channel(authority, credentials.createFromSecureContext(context, verification), options);
}

function endpointOptions({ host, port }: Endpoint) {
  // An address has no place in the server name indication (RFC 6066, 3); the certificate is compared with the host all the same.
  return { host, port, ...(isIP(host) ? {} : { servername: host }) };
}

/**
 * Makes sure that the node takes our certificate, on a connection that is for nothing else: gRPC's own errors don't tell a refused
 * certificate from a dead node.
 */
function greet(socket: TLSSocket, endpoint: Endpoint, limitMs: number): Promise<void> {
  return new Promise<void>((resolve, reject) => {
    socket.setTimeout(limitMs, () => reject(unreachable(endpoint, "no answer within the time limit")));
    // In TLS 1.3 the node refuses our certificate after the handshake. One that takes it sends its settings (RFC 9113, 3.4), or waits
    // for ours. We send nothing: what a node leaves unread resets the connection, and its reason would be lost.
    socket.once("secureConnect", () => socket.setTimeout(OBJECTION_MS, resolve));
    socket.once("data", () => resolve());
    socket.once("error", (error: NodeJS.ErrnoException) => reject(explained(endpoint, error)));
    socket.once("close", () => reject(unreachable(endpoint, "the node closed the connection")));
  }).finally(() => socket.destroy());
}

function explained(endpoint: Endpoint, error: NodeJS.ErrnoException): AespError {
  const code = error.code ?? "";
  if (/^ERR_SSL_.*(CERTIFICATE|UNKNOWN_CA)/.test(code)) {
    const nextStep = "give a client certificate that the Host accepts";
    return new AespError("CERTIFICATE_INVALID", `${endpoint.url} refuses: ${code}`, { nextStep, cause: error });
  }
  // What OpenSSL and Node say of a server's certificate.
  if (/CERT|ALTNAME|SIGNATURE|ISSUER/.test(code)) {
    const nextStep = "check the address, and that the authority given is the node's";
    return new AespError("CERTIFICATE_INVALID", `${endpoint.url}: ${error.message}`, { nextStep, cause: error });
  }
  return unreachable(endpoint, error.message || code, error);
}

function unreachable(endpoint: Endpoint, reason: string, cause?: unknown): AespError {
  const nextStep = "check that an AESP node runs there";
  return new AespError("TRANSPORT_ERROR", `${endpoint.url} can't be reached: ${reason}`, { nextStep, cause });
}

/** The nodes of one Host. */
export class Pool {
  #preferred = 0;
  #shown: string | undefined;
  #lookedAt = 0;
  #current: Connection | undefined;
  #opening: Promise<Connection> | undefined;

  constructor(
    private readonly endpoints: readonly [Endpoint, ...Endpoint[]],
    private readonly tls: Tls,
    private readonly connectTimeoutMs: number,
  ) {}

  /** How many nodes there are to choose from. */
  get size(): number {
    return this.endpoints.length;
  }

  /**
   * Returns the live connection, or opens one: to the preferred node first, then to each other. Those who ask meanwhile wait for the
   * same attempt and share its failure.
   */
  async connection(): Promise<Connection> {
    if (this.#current?.isLive && !this.#isRenewed()) return this.#current;
    const old = this.#current;
    this.#current = undefined;
    this.#opening ??= this.#open().finally(() => {
      // Not before: whoever was just handed it has yet to begin its request.
      old?.close();
      this.#opening = undefined;
    });
    return this.#opening;
  }

  #isRenewed(): boolean {
    if (!this.tls.hasIdentity || this.#opening || performance.now() - this.#lookedAt < LOOK_MS) return false;
    this.#lookedAt = performance.now();
    return this.tls.isReplaced(this.#shown);
  }

  async #open(): Promise<Connection> {
    this.#shown = this.tls.shown();
    let last: unknown;
    const first = this.#preferred;
    for (let step = 0; step < this.size; step++) {
      const place = (first + step) % this.size;
      try {
        const connection = await Connection.open(this.endpoints[place] ?? this.endpoints[0], this.tls, this.connectTimeoutMs);
        this.#preferred = place;
        this.#current = connection;
        return connection;
      } catch (error) {
        last = error;
      }
    }
    throw last;
  }

  /** Turns away from a node that said that it can't serve. Requests under way on it go on. */
  leave(connection: Connection): void {
    if (connection === this.#current && (this.size > 1 || !connection.isLive)) {
      this.#preferred = (this.#preferred + 1) % this.size;
      this.close();
    }
  }

  close(): void {
    this.#current?.close();
    this.#current = undefined;
  }
}
