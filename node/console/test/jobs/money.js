// A privacy officer turns masking on and edits its rules. Finance sets prices, edits budgets and corrects a month.
import assert from "node:assert/strict";
import { money } from "../../src/format.js";
import { until } from "../cluster.js";
import { HOSTILE } from "../tenant.js";

const SAMPLE = `email,note\nzoe.sample@example.org,${HOSTILE}\nhelp@example.org,none`;
/** In spellings that the Host takes, and with members that no form has. */
const STORED = {
  rule: [{ types: ["phone_number"], direction: "Result", action: "TOKENISE", tools: ["gone_*"] }],
  type: [{ name: "BADGE", patterns: ["B-\\d{6}"], context: ["badge"], identifies: true }],
};

async function masks(t, tenant) {
  const rules = async () => JSON.parse((await tenant.ask("GET /v1/config/privacy.rules")).value);
  const echo = async (text) => {
    const { session_id } = await tenant.cluster.request("POST /v1/sessions", {}, tenant.agent.key);
    return JSON.stringify(await tenant.call("echo", { args: { text } }, session_id));
  };
  await tenant.account("sees-all", [await tenant.role("discloser", ["data.disclose"])]);
  const role = await tenant.role("privacy-officer", ["privacy.read", "config.read", "config.write", "contract.list", "principal.read"]);
  const user = await tenant.logInAs(t, "petra", [role]);
  await user.sees("Only recording", "No call is masked now");
  await user.press("Turn masking on");
  await user.fill({ "Personal data (GDPR)": false });
  await user.press("Turn masking on");
  await user.sees("This would mask nothing");
  await user.fill({ "Personal data (GDPR)": true, Sample: SAMPLE });
  await user.press("Preview");
  await user.looksAt(/<EMAIL_ADDRESS_[0-9a-f]{16}>/, "zoe.sample@example.org", "Some accounts get masked data in clear");
  assert.match(await echo("ada@example.org"), /ada@example\.org/);
  await user.press("Turn masking on");
  await user.sees("Masking is on", "sees-all");
  await user.openAfresh("privacy/masking");
  assert.equal(await user.scope.getByLabel("Sample", { exact: true }).inputValue(), SAMPLE);
  assert.match(await echo("ada@example.org"), /<EMAIL_ADDRESS_/);

  await tenant.ask("PUT /v1/config/privacy.rules", { value: JSON.stringify({ ...(await rules()), ...STORED }) });
  await user.press("Add an exception");
  await user.press("Save");
  await user.sees("changed the rules meanwhile");
  await user.press("Cancel");
  await user.sees("BADGE");
  await user.press("Add an exception");
  // Save takes what is typed, without Enter.
  for (const [name, typed] of Object.entries({ Values: "help@example.org", Patterns: "help@.*" })) {
    await user.tabTo(user.scope.getByRole("combobox", { name }));
    await user.page.keyboard.insertText(typed);
  }
  await user.press("Save");
  await user.waitFor(user.page.getByRole("dialog"), "detached");
  await user.sees("help@example.org", "gone_*");
  const rule = { "Types of data": "EMAIL_ADDRESS", Tools: "office_ec", "What to do": "Show only" };
  await user.act("Add a rule", rule, { confirm: "Save" });
  await user.sees("Show only a part");
  await user.act("Edit", { Words: "lanyard" }, { row: "BADGE", confirm: "Save" });
  await user.looksAt("Words: 1", "with warnings");
  assert.deepEqual(await rules(), {
    presets: ["gdpr"],
    rules: [...STORED.rule, { types: ["EMAIL_ADDRESS"], tools: ["office_echo"], direction: "results", action: "partial" }],
    types: [{ ...STORED.type[0], words: ["lanyard"] }],
    allow: [{ values: ["help@example.org"], patterns: ["help@.*"] }],
  });
  assert.match(await echo("ada@example.org or help@example.org"), /a\*\*\*@example\.org or help@example\.org/);

  // The rule for all text of this tool is covered only in part, and the next one goes ahead of the rule that covers it.
  await user.act("Add a rule", { Tools: "office_ec", "What to do": "Let it pass, and" }, { confirm: "Save" });
  await user.sees(
    "Rule 3 applies only in part. Rule 2 decides first on EMAIL_ADDRESS in the results of office_echo.",
    "Let it pass, and record that",
  );
  await user.act("Add a rule", { ...rule, "What to do": "Refuse" }, { confirm: "Save" });
  await user.sees("Rule 3 never matches. Rule 2 decides first", /^never matches$/);
  assert.deepEqual(
    (await rules()).rules.map(({ action }) => action),
    ["TOKENISE", "refuse", "partial", "record"],
  );

  const log = JSON.stringify(await tenant.ask(`GET /v1/audit/events?principal_id=${user.account.id}&limit=1000`));
  assert.match(log, /masking preview/);
  assert.doesNotMatch(log, /zoe\.sample/);
}

async function mendsAMaskedReply(t, tenant) {
  const { session_id } = await tenant.cluster.request("POST /v1/sessions", {}, tenant.agent.key);
  await tenant.ask("PUT /v1/config/privacy.rules", { value: JSON.stringify({ presets: ["gdpr"] }) });
  await tenant.ask("PUT /v1/config/threat.provenance", { value: "off" });
  const read = await tenant.call("echo", { args: { text: "bo@example.org" } }, session_id);
  const [to] = /<EMAIL_ADDRESS_\w+>/.exec(JSON.stringify(read));
  const reply = () => tenant.call("mail", { args: { to } }, session_id);
  await assert.rejects(reply(), { code: "POLICY_VIOLATION" });
  const admin = await tenant.world.visit(t, tenant.admin.key);
  await admin.open("access/refusals");
  await admin.act("Give it the real values", {}, { confirm: "Save the policy" });
  await admin.act("Activate");
  assert.equal((await reply()).result.status, "SUCCESS");
}

async function learnsWhyCallersHaveNoNames(t, tenant) {
  await until("the inventory has a flow", async () => (await tenant.ask("GET /v1/privacy/inventory")).flows.length);
  const user = await tenant.logInAs(t, "ines", [await tenant.role("inventory", ["privacy.*", "audit.query"])]);
  const hint = "their names need the permission principal.read";
  for (const page of ["privacy/inventory", "audit?action=tool.invoke"]) {
    await user.openAfresh(page);
    await user.looksAt(tenant.agent.id, hint);
  }
  await user.openAfresh("privacy/requests");
  await user.sees("No requests");
  assert(await user.page.getByText(hint).isHidden());
}

async function picksWithTheLeastRole(t, tenant) {
  const user = await tenant.logInAs(t, "fay", [await tenant.role("least-finance", ["cost.*", "budget.*"])]);
  await user.press("Budgets");
  await user.sees("account clerk");
  await user.press("Add a budget");
  await user.fill({ Name: "clerk", Amount: "5" });
  await user.press("Add a budget");
  await user.sees("press Edit in that budget's row");
  await user.discard();
  await user.press("Prices");
  await user.press("Set a price");
  await user.fill({ Tools: "office_echo" });
  await user.sees("The whole list needs the permission contract.list");
}

async function setsPricesAndBudgets(user, tenant) {
  const discounted = { tool: "office_read", unit: "call", price_micros: 1_125_000, monthly_tiers: [{ above: 100, price_micros: 7 }] };
  await tenant.ask("POST /v1/cost/cards", { card: { rates: [{ ...discounted, charge: ["failed"] }] } });
  const kept = { time_zone: "Europe/Berlin", end_date: Date.now() + 864e5, alert_thresholds: [33] };
  await tenant.ask("POST /v1/budgets", { budget: { name: "support", amount: 5e6, cost_center: "support", ...kept } });
  const rates = async () => {
    const { current_version } = await tenant.ask("GET /v1/cost/cards");
    return (await tenant.ask(`GET /v1/cost/cards?version=${current_version}`)).cards[0].rates;
  };
  const [before] = await rates();

  await user.press("Budgets");
  await user.press("Add a budget");
  for (const [Amount, refusal] of Object.entries({ "1,000": "decimal point only", "1.000": "two things", "0.00000010": "six decimals" })) {
    await user.fill({ Name: "clerk", Amount });
    await user.press("Add a budget");
    await user.sees(refusal);
  }
  await user.fill({ Amount: "1000.07", For: "an account", Account: "clerk" });
  await user.press("Add a budget");
  await user.looksAt("of US$1,000.07", "Doesn't limit tools without a price", /^The budget "clerk".*"office_echo", "office_mail"/);
  await user.act("Edit", { Amount: "8.2" }, { row: "support", confirm: "Save" });
  const [{ budget }] = (await tenant.ask("GET /v1/budgets?name=support")).budgets;
  assert.deepEqual(budget, { ...budget, ...kept, amount: 8_200_000, target: "support", auto_shutdown: false });

  await user.press("Set prices");
  await user.act("Set a price", { Tools: "Every tool", Price: "0.015" });
  await user.sees("US$0.015");
  await user.press("Edit", "office_read");
  await user.looksAt("Volume discounts");
  await user.press("Save");
  await user.looksAt("Prices in force: version 4");
  const [all, read] = await rates();
  assert.deepEqual([all.tool, all.price_micros, read], ["*", 15_000, before]);
  await user.press("Budgets");
  await user.sees("of US$8.20");
  await user.waitFor(user.within("clerk").getByText("monthly"));
  assert.equal(await user.scope.locator("table").getByText("without a price").count(), 0);
}

async function keepsTheBooks(user, tenant) {
  const period = new Date(new Date().setUTCDate(-2)).toISOString().slice(0, 7);
  await user.press("Statements");
  const credit = { Amount: "0.29", Reason: HOSTILE, Tool: "office_echo" };
  await user.act("Credit or adjust", credit, { confirm: "Book", result: "Booked: -US$0.29" });
  await user.act("Credit or adjust", credit, { confirm: "Book", result: "Nothing was booked now" });
  assert.equal(JSON.parse(await user.saved(() => user.act("Close a month", { Month: period }))).format, "aesp-cost-statement-v2");
  await user.looksAt(period, HOSTILE);
  const { rows } = await tenant.ask("POST /v1/cost/report", { group_by: ["category"] });
  assert.equal(rows.find((row) => row.category === "credit").cost_micros, -290_000);
}

async function finances(t, tenant) {
  for (let day = 1; day <= 15; day++) {
    const event = {
      resource_type: "tokens",
      timestamp_ms: Date.now() - day * 864e5,
      quantity: 1,
      unit: "call",
      total_cost: 2e6 + day * 1e5,
    };
    await tenant.ask("POST /v1/cost/usage", { event, idempotency_key: `day-${day}` });
  }
  const actions = ["cost.read", "cost.configure", "cost.correct", "cost.close", "budget.list", "budget.write", "contract.list"];
  const user = await tenant.logInAs(t, "finn", [await tenant.role("finance", [...actions, "principal.read"])]);
  await user.looksAt("office_echo", "Usage, in the tenant's time zone", "Next 30 days");
  await user.open("access/principal/clerk");
  await user.press("Its spend");
  await user.looksAt("office_echo");
  assert.equal(await user.within("tokens").count(), 0, "nobody's usage is not the account's");
  await setsPricesAndBudgets(user, tenant);
  await keepsTheBooks(user, tenant);
}

export default async function (t, world) {
  assert.match(money(400_000, "JPY"), /0[.,]4/);
  const tenant = await world.populated("money");
  await masks(t, tenant);
  await finances(t, tenant);
  await picksWithTheLeastRole(t, tenant);
  await learnsWhyCallersHaveNoNames(t, tenant);
  await mendsAMaskedReply(t, tenant);
}
