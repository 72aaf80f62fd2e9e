// What each kind of user does, on three nodes. Later journeys build on earlier ones.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { after, test } from "node:test";
import { Cluster, until } from "./cluster.js";
import { HOSTILE, populate } from "./tenant.js";
import { launch, User } from "./user.js";

const cluster = await Cluster.start(3, (folder) => [`backup.target=file://${folder}/backups`]);
const acme = await populate(cluster);
const browser = await launch();
after(() => browser.close());

const visit = async (t, key = acme.admin.key, options = {}) => (await User.arrive(t, browser, cluster.nodes[1].url, options)).logIn(key);

test("the link of a tool search leads to a request for the tool", async (t) => {
  const asker = await acme.account("searcher", ["agent"]);
  const user = await visit(t, asker.key);
  await user.open(`approvals/request/office_read?account=${asker.id}`);
  await user.looksAt("Request the tool office_read");
  await user.fill({ "Why you need it": "the quarterly report" });
  await user.press("Request access");
  await user.looksAt("tool office_read", "the quarterly report", "pending");
});

test("an auditor searches, verifies a proof, follows the log and exports it", async (t) => {
  const user = await visit(t, (await acme.account("auditor", ["auditor"])).key);
  // Enough events for a second page.
  await Promise.all(Array.from({ length: 50 }, () => acme.ask("GET /v1/incidents")));
  await user.press("Audit");
  await user.press("Next page");
  await user.looksAt("First page");
  await user.fill({ "More filters": true, Principal: "clerk", Tool: "office_read" });
  await user.press("Apply");
  await user.page.getByRole("row").nth(5).waitFor({ state: "detached" });
  await user.page.reload();
  await user.press(/^From .* 0 denied or held$/);
  await user.looksAt("Clear", "tool:office_read");
  const [event] = (await acme.ask("GET /v1/audit/events?filter.tools=office_read&action=tool.invoke")).events;
  assert((await user.saved(() => user.act("Export"))).includes(event.event_id));
  await user.press(
    new Date(event.timestamp_ms).toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "medium", timeZone: "Asia/Tokyo" }),
  );
  await user.looksAt("Verified in this browser", "It was permitted");

  await user.press("Search");
  writeFileSync(`${cluster.folder}/audit.jsonl`, await user.saved(() => user.act("Export", { Format: "JSON" })));
  await cluster.aesp("audit", "verify", "audit.jsonl");
  await user.open("audit/live?tool=office_echo");
  await user.sees("Waiting for events");
  await acme.call("echo", { args: {} });
  await user.page.getByText("tool:office_echo").waitFor({ timeout: 5000 });
  await user.looksAt();
});

test("a privacy officer reads the inventory and answers a subject", async (t) => {
  const user = await visit(t);
  await until("the inventory has it", async () => (await acme.ask("GET /v1/privacy/inventory")).flows.length);
  await user.press("Privacy");
  await user.press("Inventory");
  await user.looksAt("EMAIL_ADDRESS");
  await acme.ask("POST /v1/consents", { consents: [{ subject: HOSTILE, purpose: "newsletter" }] });
  await user.press("Subjects' requests");
  await user.act("Record a request", { Subject: HOSTILE });
  await user.looksAt(HOSTILE);
  assert.equal(JSON.parse(await user.saved(() => user.act("Export"))).consents[0].purpose, "newsletter");
  await user.act("Record a request", { Subject: HOSTILE, "Asks for": "an er" });
  const certificate = await user.saved(() => user.act("Erase", {}, { result: "No stored call had this identifier" }));
  writeFileSync(`${cluster.folder}/erased.json`, certificate);
  await cluster.aesp("privacy", "verify", "erased.json");
});

test("a compliance officer accepts a failing check, and gets a framework's controls with evidence", async (t) => {
  const user = await visit(t);
  await user.press("Compliance");
  await user.looksAt("No framework is chosen");
  await user.press("Show all checks");
  await user.act("Accept", { Reason: HOSTILE });
  await user.act("Record results");
  await user.looksAt("excepted", "To mend it");
  await user.press("Frameworks");
  await user.press(/^SOC 2/);
  await user.looksAt("CC6.1", "Evidence");
  assert.match(await user.saved(() => user.act("Download report")), /CC6\.1/);
});

test("an operator switches tenants, looks after the cluster and drains a node", async (t) => {
  const user = await visit(t, cluster.key);
  await user.press("Switch tenant");
  await user.looksAt(HOSTILE);
  await user.fill({ Tenant: "acme" });
  await user.press("Switch tenant");
  await user.waitFor(user.page.getByRole("dialog"), "detached");
  await user.waitFor(user.page.locator(".tenant").getByText("acme"));
  for (const [page, shown] of [
    ["Tools", "office_echo"],
    ["Security", "clerk"],
    ["Cluster", "n3"],
    ["Runtimes", "Running calls"],
    ["Jobs", "tls-reload"],
    ["Sinks", "No sinks"],
    ["Backups", "Archive"],
  ]) {
    await user.press(page);
    await user.looksAt(shown);
    assert.equal(await user.page.getByText("The change is made").count(), 0, "a read is no change");
  }
  await user.press("Nodes");
  await user.act("Drain", {}, { row: "n3", result: /It (owns no|still owns)/ });
  await user.sees("draining");
});
