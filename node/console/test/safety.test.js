// Logins, permissions, forged requests and faults.
import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { Cluster, freePort, OIDC_PROVIDER, until } from "./cluster.js";
import { HOSTILE, peer, populate } from "./tenant.js";
import { launch, User } from "./user.js";

const cluster = await Cluster.start(3);
const acme = await populate(cluster);
const browser = await launch();
after(() => browser.close());

/** How often the overview asks the Host. */
const REFRESH_MS = 30_000;

const arrive = (t, { node = 0, clock } = {}) => User.arrive(t, browser, cluster.nodes[node].url, { clock });
const visit = async (t, key = acme.admin.key, options = {}) => (await arrive(t, options)).logIn(key);
const cookieOf = async (user) => (await user.page.context().cookies()).map(({ name, value }) => `${name}=${value}`).join("; ");
const withCookie = (cookie, headers = { "x-aesp-console": "1" }) =>
  cluster.request("POST /v1/rpc/EnterpriseAuthenticationService/WhoAmI", {}, "", { cookie, ...headers });

test("the console is at most 250 kB gzipped", () => {
  const folder = new URL("../src/", import.meta.url);
  const files = readdirSync(folder, { recursive: true }).filter((name) => name.includes("."));
  assert(files.reduce((total, name) => total + gzipSync(readFileSync(new URL(name, folder))).length, 0) <= 250_000);
});

test("the page can't write markup, ask other hosts or be framed, and serves no other files", async (t) => {
  const user = await arrive(t);
  await user.looksAt("Single sign-on");
  await assert.rejects(
    user.page.evaluate(() => Object.assign(document.body, { innerHTML: "<b></b>" })),
    /TrustedHTML/,
  );
  user.faults.length = 0;
  const policy = (await user.page.reload()).headers()["content-security-policy"];
  for (const part of ["default-src 'none'", "connect-src 'self'", "frame-ancestors 'none'"]) assert(policy.includes(part), policy);
  await assert.rejects(cluster.request("GET /console/..%2Ftest%2Fuser.js"), { status: 404 });
  user.faults.length = 0;
});

test("the cookie is hidden from scripts, works only for the console's own requests, and ends with a logout", async (t) => {
  const user = await visit(t);
  const [{ httpOnly, secure, sameSite }] = await user.page.context().cookies();
  assert.deepEqual([httpOnly, secure, sameSite], [true, true, "Strict"]);
  const cookie = await cookieOf(user);
  assert.equal((await withCookie(cookie)).principal.name, "dana");
  await assert.rejects(withCookie(cookie, {}), { status: 401 });
  await assert.rejects(withCookie(cookie, { "x-aesp-console": "1", "sec-fetch-site": "same-site" }), { status: 401 });
  await assert.rejects(withCookie(cookie.slice(0, -2)), { status: 401 });
  await assert.rejects(cluster.request("POST /console/session", { by: "key", api_key: acme.admin.key, code: "" }, ""), { status: 403 });
  await user.act("Log out");
  await user.sees("Single sign-on");
  await assert.rejects(withCookie(cookie), { status: 401 });
});

test("a link logs in once", async (t) => {
  const { refresh_token } = await cluster.request("POST /v1/auth/token", { api_key: acme.admin.key });
  const [first, second] = [await arrive(t), await arrive(t)];
  await first.open(`login?token=${refresh_token}`);
  await first.sees("Calls over time");
  assert(!first.page.url().includes(refresh_token));
  await second.open(`login?token=${refresh_token}`);
  await second.sees("INVALID_CREDENTIALS");
});

test("a link asks before it replaces a login", async (t) => {
  const sender = await acme.account("sender", ["auditor"]);
  const { refresh_token } = await cluster.request("POST /v1/auth/token", { api_key: sender.key });
  const user = await visit(t);
  const loggedInAs = async () => (await withCookie(await cookieOf(user))).principal.name;
  await user.open(`login?token=${refresh_token}`);
  await user.looksAt("Replace your login?", "dana");
  await user.press("Stay logged in");
  await user.sees("Log out");
  assert.equal(await loggedInAs(), "dana");
  await user.open(`login?token=${refresh_token}`);
  await user.press("Use the link");
  await user.sees("Log out");
  assert.equal(await loggedInAs(), "sender");
});

test("the Host's address leads to the console, which serves the guides and no other documents", async (t) => {
  const user = await arrive(t);
  await user.page.goto(user.url);
  await user.sees("Single sign-on");
  await assert.rejects(cluster.request("POST /", {}), { status: 404 });
  const [guide] = await Promise.all([user.page.context().waitForEvent("page"), user.press("Guide to the console")]);
  const reader = Object.assign(new User(), { page: guide });
  await reader.waitFor(guide.getByRole("heading", { level: 1, name: "The console" }));
  await reader.press("upgrade");
  await reader.waitFor(guide.getByRole("heading", { level: 2, name: "Upgrade" }));
  await reader.looksAt();
  await assert.rejects(cluster.request("GET /console/guides/..%2Frequirements.md"), { status: 404 });
});

test("a person logs in at the tenant's provider, and comes back to the same page", async (t) => {
  const PORT = await freePort();
  const issuer = `http://127.0.0.1:${PORT}`;
  cluster.run("idp", process.execPath, [peer("oidc-provider.mjs")], {
    OIDC_PROVIDER,
    PORT,
    CALLBACK: `${cluster.nodes[0].url}/oauth/callback`,
  });
  await until("the provider answers", () =>
    fetch(`${issuer}/__people`, { method: "POST", body: JSON.stringify({ ann: { groups: ["eng"] } }) }),
  );
  writeFileSync(`${cluster.folder}/secret`, "s3cret", { mode: 0o600 });
  const provider = { name: "idp", issuer, client_id: "aesp", client_secret: `file:${cluster.folder}/secret` };
  await cluster.request("POST /v1/rpc/IdentityProviderService/PutIdentityProvider", { tenant_id: "acme", provider });
  await acme.ask("POST /v1/rpc/EnterpriseAuthorizationService/AssignGroupRole", { group: "idp:eng", role: "approver" });
  const user = await arrive(t);
  await user.open(`approvals/approval/${acme.approval}`);
  await user.fill({ Tenant: "acme" });
  await user.press("Log in");
  await user.looksAt("ann", "Exactly what is to be approved");
  const offered = await user.page.getByRole("navigation", { name: "Pages of the console" }).getByRole("link").allInnerTexts();
  assert.deepEqual(offered, ["My tools", "Approvals"]);
});

test("a reader is offered no change, and causes no denial", async (t) => {
  const reader = await acme.account("reader", ["auditor"]);
  const user = await visit(t, reader.key);
  const [incident] = (await acme.ask("GET /v1/incidents")).incidents;
  const pages = [
    "tools",
    "tools/toolset/office",
    "tools/tool/office_echo",
    `security/incident/${incident.incident_id}`,
    `approvals/approval/${acme.approval}`,
  ];
  for (const page of [
    ...pages,
    "access",
    `access/principal/${acme.agent.id}`,
    "access/roles",
    "access/refusals",
    "privacy/requests",
    "cost/budgets",
    "compliance",
    "cluster",
  ]) {
    await user.openAfresh(page);
    await user.page.locator("main .card").first().waitFor();
    await user.waitFor(user.page.locator(".loading").first(), "detached");
    assert.deepEqual(
      (await user.page.locator("main button:not(.sort, .copy)").allInnerTexts()).filter((name) => name !== "Apply"),
      [],
      page,
    );
  }
  assert.deepEqual((await acme.ask(`GET /v1/audit/events?principal_id=${reader.id}&outcome=OUTCOME_DENIED`)).events, []);
});

test("another tenant's addresses show nothing, and hostile ones stay text", async (t) => {
  const user = await visit(t, (await acme.account("stranger", ["tenant-admin"], "globex")).key);
  const [incident] = (await acme.ask("GET /v1/incidents")).incidents;
  const [event] = (await acme.ask("GET /v1/audit/events?action=tool.invoke")).events;
  const items = {
    "security/incident": incident.incident_id,
    "security/session": acme.session,
    "audit/event": event.event_id,
    "tools/tool": "office_echo",
    "approvals/approval": acme.approval,
    "access/principal": acme.agent.id,
  };
  for (const [page, id] of Object.entries(items)) {
    for (const address of [`${page}/${id}`, `${page}/${id}?tenant=acme`, `${page}/${encodeURIComponent(HOSTILE)}`]) {
      await user.openAfresh(address);
      await user.waitFor(user.page.locator("main :is(.problem, .empty)").first());
      assert.doesNotMatch(await user.page.locator("main").innerText(), /clerk|collector|office_(read|mail)|Usage/, address);
      assert.equal(await user.page.locator("#planted").count(), 0);
    }
  }
  await user.open("tools/constructor");
  await user.sees("There is no such page");
  await assert.rejects(
    cluster.request("GET /v1/contracts?tenant_id=acme", undefined, "", { cookie: await cookieOf(user), "x-aesp-console": "1" }),
    { status: 403 },
  );
});

test("a revoked user is out without doing anything", async (t) => {
  const leaver = await acme.account("leaver", ["auditor"]);
  const user = await visit(t, leaver.key, { node: 1, clock: true });
  await user.sees("Calls over time");
  await acme.ask(`DELETE /v1/service-accounts/${leaver.id}`);
  const headers = { authorization: `Bearer ${leaver.key}` };
  const ask = () => cluster.requestAt(cluster.nodes[1], "POST /v1/rpc/EnterpriseAuthenticationService/WhoAmI", {}, headers);
  await until("the user's node knows it", () => assert.rejects(ask, { status: 401 }).then(() => true));
  await user.page.clock.fastForward(REFRESH_MS);
  await user.sees("Log in");
  assert.equal(await user.page.getByText("Calls over time").count(), 0);
});

test("a proof fails if any part of it, or the event, was changed on the way", async (t) => {
  const user = await visit(t);
  const [event] = (await acme.ask("GET /v1/audit/events?action=tool.invoke")).events;
  const flip = (base64) =>
    Buffer.from(Buffer.from(base64, "base64").map((byte, at, all) => byte ^ (at === all.length - 1))).toString("base64");
  const changes = [
    ["proofs/inclusion", (proof) => ({ ...proof, leaf: flip(proof.leaf) })],
    ["proofs/inclusion", (proof) => ({ ...proof, path: proof.path.with(0, flip(proof.path[0])) })],
    ["proofs/inclusion", (proof) => ({ ...proof, leaf_index: proof.leaf_index + 1 })],
    ["proofs/inclusion", (proof) => ({ ...proof, checkpoint: proof.checkpoint.replace(/\S+(?=\n$)/, flip) })],
    ["events", (found) => ({ ...found, events: found.events.map((one) => ({ ...one, outcome: "OUTCOME_DENIED" })) })],
    ["events", (found) => ({ ...found, events: found.events.map((one) => ({ ...one, principal_id: acme.admin.id })) })],
  ];
  await user.open(`audit/event/${event.event_id}`);
  await user.sees("Verified in this browser");
  for (const [path, change] of changes) {
    await user.page.route(`**/v1/audit/${path}?*`, async (route) => {
      const { pathname, search } = new URL(route.request().url());
      await route.fulfill({ json: change(await acme.ask(`GET ${pathname}${search}`)) });
    });
    await user.openAfresh(`audit/event/${event.event_id}`);
    await user.sees("Verification failed");
    await user.page.unrouteAll();
  }
});

test("a login lasts while its user is active, also in two tabs, and ends when they are idle", async (t) => {
  await cluster.request("PUT /v1/config/logins.idle_seconds", { tenant_id: "globex", value: "12" });
  const user = await visit(t, (await acme.account("dozer", ["auditor"], "globex")).key);
  const work = () => user.page.keyboard.press("Shift").then(() => sleep(1000));
  // On a busy machine, the second tab can load for longer than the login may idle.
  const loaded = (await user.page.context().newPage()).goto(user.page.url()).then(() => true);
  while (!(await Promise.race([loaded, work()])));
  for (let second = 0; second < 15; second++) await work();
  assert.equal(await user.page.getByRole("button", { name: "Log out" }).count(), 1);
  const cookie = await cookieOf(user);
  await user.sees("Single sign-on");
  await assert.rejects(withCookie(cookie), { status: 401 });
});

test("a login that ends hides the page, and keeps its edits for the same person alone", async (t) => {
  const other = await acme.account("successor", ["tenant-admin"]);
  const user = await visit(t);
  const name = user.page.getByRole("dialog").getByLabel("Name", { exact: true });
  const mayLeave = () => user.page.evaluate(() => dispatchEvent(new Event("beforeunload", { cancelable: true })));
  const endLogin = async () => {
    await user.page.context().clearCookies();
    await user.page.evaluate(async () => (await import("/console/ui/load.js")).reload());
    await user.sees("Single sign-on");
    assert.doesNotMatch(await user.page.content(), /dana|Roles|Access|<dialog/);
    assert.equal(await mayLeave(), false);
  };
  await user.open("access/roles");
  await user.press("Create role");
  await user.fill({ Name: "half-done" });
  await endLogin();
  await user.logIn(acme.admin.key);
  assert.equal(await name.inputValue(), "half-done");
  assert.equal(await user.page.locator("dialog:modal").count(), 1);
  await endLogin();
  await user.logIn(other.key);
  await user.sees("successor");
  assert.equal(await name.count(), 0);
  assert.equal(await mayLeave(), true);
});

test("an old version beside one that runs is no outage", async (t) => {
  const user = await arrive(t);
  const version = (name, contract_version) => ({ name, contract_version });
  const contracts = [version("accepted", "1.0.0"), version("accepted", "1.1.0"), version("rejected", "1.0.0")];
  const pages = [{ contracts, unserved: ["accepted@1.0.0", "rejected@1.0.0"] }];
  const missing = await user.page.evaluate(async (given) => (await import("/console/pages/servers/outage.js")).neverRun(given), pages);
  assert.deepEqual(missing, [version("rejected", "1.0.0")]);
});

test("a dead node is shown, and the login goes on at another", async (t) => {
  const user = await visit(t, acme.admin.key, { node: 2, clock: true });
  await user.sees("Calls over time");
  cluster.nodes[2].process.kill("SIGKILL");
  await user.page.clock.fastForward(REFRESH_MS);
  await user.sees("The connection to the Host is lost", "Calls over time");
  // Cookies don't tell ports apart, so to the browser this is a load balancer's next choice.
  user.url = cluster.nodes[1].url;
  await user.open("tools");
  await user.sees("office_echo");

  await until("the cluster declares it dead", async () => (await cluster.request("GET /v1/cluster/dead-nodes")).nodes.length);
  const operator = await visit(t, cluster.key);
  await operator.press("Cluster");
  await operator.waitFor(operator.within("n3").getByText("dead"));
  await operator.looksAt("Dead nodes", "n1");
  await operator.act("Remove", {}, { row: "n3" });
  await operator.waitFor(operator.within("n3"), "detached");
});
