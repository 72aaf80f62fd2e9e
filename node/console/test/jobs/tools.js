// A server's owner reviews drafts and composes a toolset, and everybody sees what doesn't run.
import assert from "node:assert/strict";
import { until } from "../cluster.js";
import { HOSTILE, TOOLS, tool } from "../tenant.js";

const UNSERVED = "No server is running this tool";

/** Drafts a new version of the server's `echo`, and two tools that the server doesn't have. */
async function draft(tenant) {
  const tools = [TOOLS[0], tool("print", {}), tool("scan", {}, { destructiveHint: false })];
  await tenant.ask("POST /v1/contracts:import-mcp", {
    tools: { tools },
    version: "2.0.0",
    name_prefix: "office_",
    tags: ["server:office"],
  });
}

async function reviewsDrafts(user, tenant) {
  const stored = (name) => tenant.ask(`GET /v1/contracts/${name}?version=2.0.0`);
  const before = await stored("office_echo");
  await user.press("Tools");
  await user.press("Drafts");
  await user.press("Edit", "office_echo");
  await user.fill({ Description: "Repeats a text.", Effects: "Changes, safe", Risk: "Medium", Tags: ["results:trusted", "team:desk"] });
  await user.looksAt("Edit office_echo 2.0.0");
  await user.press("Save the draft");
  await user.sees("Done: Edit office_echo");
  const after = await stored("office_echo");
  assert.deepEqual(after, {
    ...before,
    description: "Repeats a text.",
    effects: "IDEMPOTENT",
    risk_assessment: "MEDIUM",
    compliance_tags: [...before.compliance_tags, "results:trusted", "team:desk"],
    digest: after.digest,
    origin: "administrator",
  });

  await user.press("office_echo");
  await user.sees("Changes from 1.0.0", /^\+ +"description": "Repeats a text."/);
  await user.press("Drafts");
  await user.press("office_print");
  await user.act("Reject", { Reason: "nobody prints" });
  assert.equal((await stored("office_print")).approval_status, "RETIRED");
  await user.press("Drafts");
  await user.press("Select all");
  await user.looksAt("Activate selected");
  await user.act("Activate selected", {}, { result: "2 of 2 activated" });
  await until("the server runs the edited tool", async () => {
    const { result } = await tenant.call("echo", { version: "2.0.0", args: {} });
    return result.status === "SUCCESS";
  });
}

async function readsTheCatalogue(user, tenant) {
  const changed = { tools: [tool("scan", { pages: { type: "integer" } })] };
  await tenant.ask("POST /v1/contracts:import-mcp", { tools: changed, version: "3.0.0", name_prefix: "office_", tags: ["server:office"] });
  await tenant.ask("POST /v1/contracts/office_scan/versions/3.0.0:retire", { reason: "not wanted" });
  await user.press("Catalogue");
  await user.waitFor(user.within("office_scan").getByText(UNSERVED));
  assert.deepEqual(await user.within("office_scan").locator(".badge.good").allInnerTexts(), []);
  // She may not read quarantines, so nothing is green.
  await user.waitFor(user.within("office_read").locator(".badge.plain").getByText("active"));
  await user.press("Sort by Tool");
  await user.press("Sort by Tool");
  await user.waitFor(user.scope.locator("tbody tr").first().getByText(UNSERVED));
  await user.looksAt(HOSTILE);
  await user.fill({ "Name or description": "scan" });
  await user.press("Apply");
  await user.waitFor(user.within("office_read"), "detached");
  await user.press("office_scan");
  await user.waitFor(user.page.getByRole("heading", { level: 1, name: "office_scan" }));
  await user.sees("Calls fail until the server office runs", "Version 3.0.0 was rejected");

  await user.open("tools/tool/office_echo");
  await user.fill({ text: HOSTILE, count: "1,5" });
  await user.press("Call");
  await user.sees("Count is not JSON");
  await user.fill({ count: "9007199254740993" });
  await user.press("Call");
  await user.looksAt("9007199254740993", "Who can call this", "clerk", "Usage and quality");
}

async function composesAToolset(user, tenant) {
  await user.press("Toolsets");
  await user.press("Create a toolset");
  await user.fill({ Name: "desk", Description: HOSTILE, Servers: "office", "Leave out the tools": "office_mail" });
  await user.fill({
    "List tools without their server's prefix": true,
    "Names and descriptions": [{ Tool: "office_echo", "New name": "say" }],
  });
  await user.looksAt("It offers 3 tools", /^say$/);
  await user.press("Create");
  await user.looksAt("Offers 3 tools", "office_echo as say");
  assert.match(await user.copy("the address"), /\/mcp\/desk$/);
  assert.match(await user.copy("the configuration"), /\/mcp\/desk/);

  // What the command line can write, and no picker offers.
  const { definition } = await tenant.ask("GET /v1/toolsets/desk");
  const unusual = {
    tools: ["later_*"],
    exclude_tags: ["beta"],
    descriptions: { office_read: "Reads.\nSlowly." },
    mode: "TOOLSET_MODE_SEARCH",
  };
  await tenant.ask("PUT /v1/toolsets/desk", { definition: { ...definition, ...unusual }, allow_unmatched: true });
  await user.press("Edit");
  await user.fill({ Description: "Stale" });
  await user.press("Save");
  await user.sees(/read it again/i);
  await user.discard();
  await user.page.reload();
  await user.sees("matches no active tool");
  await user.act("Edit", { Description: "For the desk" }, { confirm: "Save" });
  assert.deepEqual((await tenant.ask("GET /v1/toolsets/desk")).definition, { ...definition, ...unusual, description: "For the desk" });

  await user.act("Delete");
  await user.looksAt("A whole server");
  await assert.rejects(tenant.ask("GET /v1/toolsets/desk"), { status: 404 });
}

async function namesToolsThatDoNotExistYet(user, tenant) {
  await user.press("Create a toolset");
  // Existing tools share a word with the first name, and begin with the second.
  await user.fill({ Name: "later", Servers: "post", Tools: "office_forward", "Leave out the tools": "office_mai" });
  await user.fill({ "Names and descriptions": [{ Tool: "office_forward", "New name": "forward" }] });
  await user.fill({ "Keep entries that match no tool yet": true });
  await user.press("Create");
  await user.sees("office_forward as forward");
  const { servers, tools, exclude } = (await tenant.ask("GET /v1/toolsets/later")).definition;
  assert.deepEqual({ servers, tools, exclude }, { servers: ["post"], tools: ["office_forward"], exclude: ["office_mai"] });
  await tenant.ask("DELETE /v1/toolsets/later");
}

/** This picker takes only what it offers. */
async function picksNoToolByASharedWord(user) {
  await user.open("access/templates");
  await user.press("Use", "Give tools the real values");
  const picker = user.scope.locator(".picker");
  await user.tabTo(picker.getByRole("combobox"));
  await user.page.keyboard.insertText("office_forward");
  await user.waitFor(picker.getByRole("option").first());
  await user.page.keyboard.press("Enter");
  assert.equal(await picker.locator(".chips, .active").count(), 0);
  await user.page.keyboard.press("ArrowUp");
  await user.waitFor(picker.locator(".active:last-child"));
  await user.press("Cancel");
}

async function seesWhatStopsCalls(t, tenant) {
  const contain = (action, target) => tenant.ask("POST /v1/threats/actions", { action, target });
  await contain("quarantine_tool", "office_mail");
  await contain("suspend", "clerk");
  const user = await tenant.logInAs(t, "ada", ["tenant-admin"]);
  await user.press("Tools");
  await user.waitFor(user.within("office_read").locator(".badge.good").getByText("active"));
  for (const page of ["tools/toolset/office", "servers/server/office", "tools"]) {
    await user.open(page);
    await user.waitFor(user.within("office_mail").getByText("in quarantine"));
  }
  await user.press("office_mail");
  await user.looksAt("Calls are refused", "clerk");
  assert.equal(await user.scope.getByText(/^(active|healthy|allowed|Call)$/).count(), 0);
  await user.open(`access/principal/${tenant.agent.id}`);
  await user.waitFor(user.within("office_read").getByText("suspended"));

  await user.open("tools/tool/office_read");
  await user.sees("You may not call this tool");
  await user.act("Grant", {}, { result: "ada may now call office_read" });
  await user.sees("This is a real call");
  return user;
}

/** Version 1.0.0 is still active, but doesn't become the default by itself. */
async function retiresTheDefault(user, tenant) {
  await user.openAfresh("tools/tool/office_echo?version=1.0.0");
  await user.sees("Only calls that name it; the default is 2.0.0");
  await tenant.ask("POST /v1/contracts/office_echo/versions/2.0.0:retire", { reason: "rolled back" });
  await user.open("tools");
  await user.waitFor(user.within("office_echo").getByText("no default version"));
  assert.equal(await user.within("no default version").count(), 1);
  await user.open("tools/tool/office_echo?version=1.0.0");
  await user.sees("This tool has no default version");
  await user.act("Make the default");
  assert.equal((await tenant.ask("GET /v1/contracts/office_echo")).contract_version, "1.0.0");
}

/** A budget names only three of the tools that have no price. */
async function marksOnlyPricedTools(user, tenant) {
  const tools = ["a", "b", "c"].map((name) => tool(name, {}));
  const { drafts } = await tenant.ask("POST /v1/contracts:import-mcp", { tools, version: "1.0.0", name_prefix: "free_" });
  for (const { name } of drafts) await tenant.ask(`POST /v1/contracts/${name}/versions/1.0.0:activate`, {});
  await tenant.ask("POST /v1/cost/cards", { card: { rates: [{ tool: "office_r*", unit: "call", price_micros: 1e6 }] } });
  await tenant.ask("POST /v1/budgets", { budget: { name: "all", amount: 2e6, auto_shutdown: true } });
  const event = { resource_type: "tokens", timestamp_ms: Date.now(), quantity: 1, unit: "call", total_cost: 2e6 };
  await tenant.ask("POST /v1/cost/usage", { event, idempotency_key: "spent" });
  await until("the budget is used up", async () => (await tenant.ask("GET /v1/budgets")).budgets[0].spent_micros > 0);
  await user.openAfresh("tools");
  await user.waitFor(user.within("office_read").getByText("budget used up"));
  assert.equal(await user.within("budget used up").filter({ hasNotText: "office_read" }).count(), 0);
  await user.press("Access");
  await user.waitFor(user.within("olga").getByText("tenant's budget stops priced calls"));
}

async function approvesNoOutdatedRequest(user, tenant) {
  const decisions = () => user.scope.getByRole("button", { name: /^(Approve|Reject)/ }).allInnerTexts();
  const { key } = await tenant.account("asker", ["agent"]);
  const { request_id } = await tenant.cluster.request(
    "POST /v1/access-requests",
    { kind: "tool", name: "free_a", justification: "reports" },
    key,
  );
  await tenant.ask("POST /v1/contracts/free_a/versions/1.0.0:retire", { reason: "unused" });
  await user.open(`approvals/approval/${request_id}`);
  await user.sees("The tool or role is gone");
  assert.deepEqual(await decisions(), ["Reject"]);

  const upgraded = await tenant.cluster.request(
    "POST /v1/access-requests",
    { kind: "tool", name: "free_b", justification: "reports" },
    key,
  );
  const draft = {
    name: "free_b",
    version: "2.0.0",
    parameters: { type: "object" },
    effects: "NON_IDEMPOTENT",
    risk: "HIGH",
    timeout_ms: 1000,
  };
  await tenant.ask("POST /v1/contracts", {
    draft: { ...draft, description: "Deletes.", return_type: { type: "object" }, security_classification: "RESTRICTED" },
  });
  await tenant.ask("POST /v1/contracts/free_b/versions/2.0.0:activate", {});
  await user.open(`approvals/approval/${upgraded.request_id}`);
  await user.sees("has changed since this was asked");
  assert.deepEqual(await decisions(), ["Reject"]);

  await user.open("approvals/access");
  await user.sees("outdated", "The tool or role is gone", "has changed since this was asked");
}

async function findsTheDeadRuntime(t, tenant) {
  const [{ runtime_id }] = (await tenant.ask("GET /v1/runtimes")).runtimes;
  tenant.bridge.kill("SIGKILL");
  await until("the bridge is gone", async () => (await tenant.ask("GET /v1/runtimes")).absent.length);
  const operator = await tenant.world.visit(t, (await tenant.account("omar", ["operator"])).key);
  await operator.press("Cluster");
  await operator.waitFor(operator.within(runtime_id).getByText("not connected"));
  await operator.looksAt("Missing Runtimes");
  assert.equal(await operator.page.getByRole("button", { name: "Revoke" }).count(), 0, "only the platform revokes");
}

export default async function (t, world) {
  const tenant = await world.populated("tools");
  await draft(tenant);
  const reviewing = ["create", "activate", "retire", "list", "read", "usage"].map((verb) => `contract.${verb}`);
  const role = await tenant.role("tool-owner", [...reviewing, "toolset.*", "authorization.search", "principal.read"]);
  const owner = await tenant.logInAs(t, "olga", [role, "agent", "caller"]);
  await reviewsDrafts(owner, tenant);
  await readsTheCatalogue(owner, tenant);
  await composesAToolset(owner, tenant);
  await namesToolsThatDoNotExistYet(owner, tenant);
  const admin = await seesWhatStopsCalls(t, tenant);
  await picksNoToolByASharedWord(admin);
  await retiresTheDefault(owner, tenant);
  await marksOnlyPricedTools(admin, tenant);
  await approvesNoOutdatedRequest(admin, tenant);
  await findsTheDeadRuntime(t, tenant);
}
