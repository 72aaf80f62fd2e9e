import assert from "node:assert/strict";
import { after, test } from "node:test";
import { status } from "@grpc/grpc-js";

import { Pool } from "../src/connection.js";
import { parseEndpoints } from "../src/endpoint.js";
import { AespError, Client, type ClientOptions } from "../src/index.js";
import { Tls } from "../src/tls.js";
import { API_KEY, Pki, refusal, Stub } from "./stub.js";

const pki = new Pki();
const stubs: Stub[] = [];
const clients: Client[] = [];

after(() => {
  for (const client of clients) client.close();
  for (const stub of stubs) stub.kill();
});

async function node(authority = pki): Promise<Stub> {
  const stub = await Stub.start(authority);
  stubs.push(stub);
  return stub;
}

function client(nodes: readonly Stub[], options: ClientOptions = {}): Client {
  const retry = { attempts: 4, baseMs: 5, longestMs: 200 };
  const made = new Client({ endpoints: nodes.map(({ url }) => url), ca: pki.ca, apiKey: API_KEY, retry, ...options });
  clients.push(made);
  return made;
}

const busy = () => refusal("SERVICE_UNAVAILABLE", { retryAfterMs: 20n });

test("a call is repeated under one invocation id", async () => {
  const host = await node();
  const session = await client([host]).resume("ses_1");
  host.refusals.set("Invoke", [busy(), busy()]);
  const result = await session.call("echo", { a: 1 });
  assert.deepEqual([result.content, result.eventId, result.replayed], [{ a: 1 }, "evt", false]);
  const expected = { method: "Invoke", token: "Bearer login-1", what: result.invocationId };
  assert.deepEqual(host.of("Invoke"), [expected, expected, expected]);
});

test("an invocation id begins with the time", async () => {
  const session = await client([await node()]).resume("ses_1");
  const { invocationId } = await session.call("echo", {});
  // The last digit ends in two bits that are no part of the id.
  assert.match(invocationId, /^ivk_[0-9a-v]{25}[048cgkos]$/);
  const milliseconds = Math.floor(Number.parseInt(invocationId.slice(4, 14), 32) / 4);
  assert(Math.abs(milliseconds - Date.now()) < 60_000);
});

test("refusals arrive whole and are not repeated", async () => {
  const host = await node();
  const session = await client([host]).resume("ses_1");
  const details = { message: "not you", remediationSteps: ["ask"], decisionId: "dec_1", correlationId: "cor_1", details: { url: "u" } };
  host.refusals.set("Invoke", [refusal("AUTHORIZATION_DENIED", details, status.PERMISSION_DENIED)]);
  const error = await session.call("echo").catch((caught: AespError) => caught);
  assert(error instanceof AespError);
  const { code, message, nextStep, decisionId, correlationId, isRetryable } = error;
  assert.deepEqual(
    [code, message, nextStep, decisionId, correlationId, isRetryable],
    ["AUTHORIZATION_DENIED", "not you", "ask", "dec_1", "cor_1", false],
  );
  assert.deepEqual(error.details, { url: "u" });
  assert.equal(host.of("Invoke").length, 1);
  host.refusals.set("Invoke", [busy(), busy(), busy(), busy(), busy()]);
  const outage = { code: "SERVICE_UNAVAILABLE", retryAfterMs: 20, nextStep: /invocation id mine$/ };
  await assert.rejects(session.call("echo", {}, { invocationId: "mine" }), outage);
  assert.equal(host.of("Invoke").length, 5, "attempts are bounded");
  const limited = () => refusal("RATE_LIMIT_EXCEEDED");
  host.refusals.set("Invoke", [busy(), limited(), limited(), limited()]);
  const afterOutage = { code: "RATE_LIMIT_EXCEEDED", nextStep: /invocation id mine$/ };
  await assert.rejects(session.call("echo", {}, { invocationId: "mine" }), afterOutage);
});

test("many calls at once log in once, and a revoked token leads to another login", async () => {
  const host = await node();
  const session = await client([host]).resume("ses_1");
  await Promise.all(Array.from({ length: 50 }, (_, n) => session.call("echo", { n })));
  assert.equal(host.of("AuthenticateServiceAccount").length, 1);
  host.refusals.set("Invoke", [refusal("AUTHENTICATION_FAILED", {}, status.UNAUTHENTICATED)]);
  await session.call("echo");
  assert.equal(host.of("Invoke").at(-1)?.token, "Bearer login-2");
});

test("another node takes over", async () => {
  const [first, second] = [await node(), await node()];
  const session = await client([first, second]).resume("ses_1");
  first.refusals.set("Invoke", [busy()]);
  await session.call("echo");
  await session.call("echo");
  assert.deepEqual([first.of("Invoke").length, second.of("Invoke").length], [1, 2], "it stays where it is served");
  second.kill();
  await session.call("echo");
  assert.equal(first.of("Invoke").length, 2);
});

test("a node of another authority is not trusted", async () => {
  const host = await node(new Pki());
  const error = { code: "CERTIFICATE_INVALID", nextStep: /authority/ };
  await assert.rejects(client([host]).session(), error);
  assert.equal(host.heard.length, 0, "the key must not reach it");
});

test("a call can be cancelled here", async () => {
  const host = await node();
  const session = await client([host]).resume("ses_1");
  await assert.rejects(session.call("echo", {}, { signal: AbortSignal.abort() }), { code: "CANCELLED" });
});

test("what can't be used is refused at once, with the next step", () => {
  for (const endpoint of ["http://localhost:9443", "", "https://", "https://a/b", "user@host:1", "a b"]) {
    assert.throws(() => new Client({ endpoints: [endpoint], ca: pki.ca, apiKey: "k" }), { nextStep: "write it as https://host:port" });
  }
  const endpoints = ["localhost"];
  const { certificate } = pki.identity;
  for (const options of [
    { apiKey: "k" },
    { ca: pki.ca },
    { ca: certificate, apiKey: "k", token: "t" },
    { ca: `${pki.folder}/ca.key`, apiKey: "k" },
    { ca: pki.ca, certificate },
    { ca: pki.ca, certificate, key: `${pki.folder}/ca.key` },
  ]) {
    assert.throws(() => new Client({ endpoints, ...options }), { code: "CONFIGURATION_ERROR" });
  }
});

test("a token is renewed before it ends, and by the key when that is refused", { timeout: 20_000 }, async (t) => {
  const host = await node();
  host.refreshToken = "first";
  const session = await client([host]).resume("ses_1");
  const shown = async () => {
    await session.call("echo", {});
    return host.of("Invoke").at(-1)?.token;
  };
  const now = performance.now.bind(performance);
  let ahead = 50 * 60_000;
  t.mock.method(performance, "now", () => now() + ahead);
  assert.equal(await shown(), "Bearer login-1", "nobody waits for the renewal");
  while ((await shown()) !== "Bearer renewed") t.signal.throwIfAborted();

  host.refusals.set("RefreshToken", [refusal("INVALID_CREDENTIALS", {})]);
  ahead += 61 * 60_000;
  assert.equal(await shown(), "Bearer login-2");
  assert.deepEqual(
    host.of("RefreshToken").map(({ what }) => what),
    ["first", "second"],
  );
});

test("a renewed certificate leads to one new connection", async (t) => {
  const pool = new Pool(parseEndpoints([(await node()).url]), new Tls(pki.identity, true), 30_000);
  t.after(() => pool.close());
  let now = performance.now();
  t.mock.method(performance, "now", () => now);
  const old = await pool.connection();
  pki.issue("client");
  now += 2_000;
  const renewed = await pool.connection();
  assert(renewed !== old && !old.isLive);
  now += 2_000;
  assert.equal(await pool.connection(), renewed);
});
