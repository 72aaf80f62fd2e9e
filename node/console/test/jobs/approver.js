// An approver decides on a hijacked mail, an analyst reads its incident, and the console's reads stay few and out of the way.
import assert from "node:assert/strict";
import { until } from "../cluster.js";
import { HOSTILE, OUTSIDER } from "../tenant.js";

const MOST_READS_A_MINUTE = 10;

const mainText = (user) => user.page.locator("main").innerText();
const buttons = (user) => user.page.locator("main button:not(.sort, .copy)").allInnerTexts();
const heading = (user, name) => user.waitFor(user.page.getByRole("heading", { level: 1, name }));

/** The first mail waits for an administrator. This has a second one wait for the role approver. */
async function holdMailForApprovers(tenant) {
  const workflow = {
    name: "threat",
    artifact_types: ["call"],
    when: { names: ["office_mail"] },
    stages: [{ name: "desk", approvers: ["role:approver"] }],
  };
  await tenant.ask("POST /v1/rpc/EnterpriseGovernanceService/CreateApprovalWorkflow", { workflow });
  const args = `{"unnamed": true, "args": {"to": "${OUTSIDER}", "number": 9007199254740993, "body": ${JSON.stringify(`Again ${HOSTILE}\u202e`)}}}`;
  const send = () => tenant.call("mail", args);
  await assert.rejects(send(), { code: "APPROVAL_REQUIRED" });
  return send;
}

async function analystReadsTheStory(user, tenant) {
  await user.press("Security");
  await user.press(/^clerk made a call to/);
  await heading(user, /^clerk made a call to/);
  await user.sees("clerk got a result of office_read that named a target, and then called office_mail", "holds the call");
  await user.press("The result of office_read");
  await heading(user, "Call of office_read");
  await user.sees("Only its shape and size are recorded");
  await user.page.goBack();
  await user.press("The session");
  await heading(user, "Session of clerk");
  await user.looksAt("came from");
  assert.doesNotMatch(await mainText(user), /apr_|APPROVAL_REQUIRED/);
  await user.page.goBack();
  await user.press("The held call");
  await user.sees("This is not yours to decide");
  await user.press("Read the incident");
  await user.act("Update", { State: "investigating", "New owner": "ana", Note: HOSTILE });
  await user.act("Contain");
  await user.looksAt("ana made ana the owner", HOSTILE, "ana responded", "Undo");
  assert.doesNotMatch(await mainText(user), /prn_/);
  await assert.rejects(tenant.call("echo", { args: {} }), { code: "SECURITY_THREAT_DETECTED" });
}

async function approverIsWarned(user) {
  const mine = user.page.locator(".card").filter({ hasText: "For you to decide" });
  await user.looksAt("flagged", "open incident", "suspended", OUTSIDER, "Waits for the role tenant-admin");
  assert.equal(await mine.getByRole("link", { name: "Call of office_mail" }).count(), 1);
  await user.tabTo(user.within("Waits for the role tenant-admin").getByRole("link"));
  await user.page.keyboard.press("Enter");
  await user.sees("This is not yours to decide");
  assert.deepEqual(await buttons(user), []);

  await user.press("Back to Approvals");
  await user.press("Call of office_mail");
  await user.looksAt("may come from a hijacked agent", "9007199254740993", "⟨U+202E⟩");
  assert.deepEqual(await buttons(user), ["Reject", "Approve anyway"]);
  const [before] = (await mainText(user)).split("Approve anyway");
  for (const fact of [OUTSIDER, "a result of office_read", "clerk is suspended", "about clerk is open", "Why it was held"]) {
    assert(before.includes(fact), `${fact} is not before the buttons:\n${before}`);
  }
  assert.doesNotMatch(before, /prn_|\blow\b/);
}

async function approverDecidesOnAccess(user, tenant) {
  await user.press("Pending");
  await user.press("Access to the tool office_echo for newcomer");
  await user.sees("7 days", HOSTILE);
  assert.deepEqual(await buttons(user), ["Approve", "Reject"]);
  await user.act("Reject");
  await user.sees("rejected");

  const leaver = await tenant.account("leaver", ["caller"]);
  const review = { kind: "role", name: "caller", description: HOSTILE, due_at_ms: Date.now() + 864e5 };
  const others = await tenant.ask("POST /v1/access-reviews", { ...review, reviewers: ["principal:dana"] });
  await user.open(`approvals/review/${others.review_id}`);
  await user.sees("leaver");
  assert.deepEqual(await buttons(user), []);
  await tenant.ask(`POST /v1/access-reviews/${others.review_id}:cancel`, { reason: "the wrong reviewer" });
  await tenant.ask("POST /v1/access-reviews", { ...review, description: "yearly", reviewers: ["role:approver"] });
  await user.press("Reviews");
  await user.press("The role caller", "yearly");
  await user.act("Confirm", { Reason: HOSTILE }, { row: "clerk" });
  await user.act("Revoke", { Reason: "left" }, { row: "leaver" });
  await user.looksAt("confirmed", "revoked");
  assert.deepEqual((await tenant.ask(`GET /v1/principals/${leaver.id}/roles`)).roles, []);
}

/** Lets a minute pass on the browser's clock, in steps, each of which waits for the requests that it causes. */
async function passAMinute(page) {
  let running = 0;
  page.on("request", () => running++);
  for (const end of ["requestfinished", "requestfailed"]) page.on(end, () => running--);
  for (let step = 0; step < 20; step++) {
    await page.clock.runFor(3000);
    // A round trip to the page, by which its requests have been reported.
    await page.evaluate(() => true);
    await until("the page's requests have ended", () => running <= 0);
  }
}

async function overviewReadsLittle(user, tenant) {
  const events = async () =>
    (await tenant.ask(`GET /v1/audit/events?principal_id=${tenant.admin.id}&filter.text=console&limit=1000`)).events;
  await user.looksAt("Calls over time", "office_echo", "Open incidents", "Failing checks", "Waiting for me", "Latency");
  const calls = user.page.getByRole("link", { name: /^Calls/ }).locator("strong");
  const shown = Number(await calls.innerText());
  const before = (await events()).length;
  await tenant.call("echo", { args: {} });
  await passAMinute(user.page);
  await user.waitFor(calls.getByText(String(shown + 1), { exact: true }));
  const written = (await events()).length - before;
  assert(written > 0 && written <= MOST_READS_A_MINUTE, `a minute on the overview wrote ${written} events`);
  const denials = Number(
    await user.page
      .getByRole("link", { name: /^Denials/ })
      .locator("strong")
      .innerText(),
  );
  await user.press(/^Denials/);
  await user.waitFor(user.within("tool:office_echo").getByText("denied").first());
  await user.waitFor(user.within("tool:office_mail").getByText("held", { exact: true }).first());
  assert.equal(await user.page.locator("tbody tr").count(), denials);
  await user.openAfresh("audit?action=tool.invoke&outcome=OUTCOME_FAILURE");
  await user.sees("No events match");
}

async function auditHidesOnlyTheConsolesReads(user, tenant) {
  const rows = (text) => user.page.locator("tbody tr").filter({ hasText: text });
  await user.open("audit?type=SECURITY_ALERT");
  await user.sees(/^clerk made a call to a destination from untrusted text/);
  assert.doesNotMatch(await user.scope.locator("table").innerText(), /prn_/i);
  await user.openAfresh("audit?principal=ana");
  await user.sees("incident.contain", "incident.update");
  assert.equal(await rows("incident.read").count(), 0);
  await user.fill({ "More filters": true, "Show the console's reads": true });
  await user.press("Apply");
  await user.waitFor(rows("incident.read").first());

  // Neither the console's name in a request nor its mark in a reported event hides anything.
  const claimant = await tenant.account("claimant", [await tenant.role("reporter", ["audit.log", "incident.read"])]);
  const headers = { authorization: `Bearer ${claimant.key}`, "user-agent": "console", via: "console" };
  await tenant.cluster.request("GET /v1/incidents", undefined, "", headers);
  await assert.rejects(tenant.cluster.request("GET /v1/incidents", undefined, "", { ...headers, "x-aesp-console": "1" }), { status: 401 });
  const event = { event_type: "DATA_ACCESS", outcome: "OUTCOME_SUCCESS", action: "incident.read", metadata: { via: "console" } };
  await tenant.cluster.request("POST /v1/audit/events", { event }, claimant.key);
  await user.open("audit?principal=claimant");
  await user.waitFor(rows("audit.log"));
  await user.waitFor(rows("incident.read"));

  await user.press("Audit");
  await user.waitFor(rows("role.create").first());
  await user.fill({ Search: "Clerk office_read" });
  await user.press("Apply");
  await user.waitFor(rows("claimant").first(), "detached");
  await user.waitFor(rows("tool.invoke").filter({ hasText: "tool:office_read" }).filter({ hasText: "clerk" }));
  await user.looksAt();
}

async function approverSeesThePolicy(approver, tenant) {
  const text = '@approval("calls")\nforbid (principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"office_echo");';
  await tenant.ask("POST /v1/rpc/EnterprisePolicyService/UpdatePolicy", { name: "four-eyes", text });
  await tenant.ask("POST /v1/rpc/EnterprisePolicyService/ActivatePolicy", { policy_id: "four-eyes" });
  const { session_id } = await tenant.ask("POST /v1/sessions", {});
  const call = tenant.ask(`POST /v1/sessions/${session_id}/tools/office_echo:call`, { args: { to: "carl@example.com" } });
  const { details } = await call.catch((refusal) => refusal);
  await approver.open(`approvals/approval/${details.approval_id}`);
  await approver.sees("Recipients in its arguments", /^carl@example.com$/, "The policy four-eyes requires approval.");
}

async function platformAdministratorIsOfferedAnAccount(user, tenant) {
  await user.open(`approvals/approval/${tenant.approval}?tenant=${tenant.name}`);
  await user.sees("This held call is not shown to you");
  assert.doesNotMatch(await mainText(user), /--token|aesp /);
  await user.press("Create an administrator");
  await user.press("Create");
  const key = await user.copy("the key");
  await tenant.cluster.request("POST /v1/rpc/EnterpriseGovernanceService/GetApproval", { approval_id: tenant.approval }, key);
}

async function auditNamesThePolicyAndTheAct(user, tenant) {
  const { policies } = await tenant.ask("GET /v1/policies");
  const { policy_id } = policies.find((policy) => policy.name === "four-eyes");
  await tenant.ask("POST /v1/rpc/EnterprisePolicyService/DisablePolicy", { policy_id });
  await user.open("audit?action=policy.activate");
  await user.waitFor(user.within("policy.activate").getByText("Disable"));
  await user.openAfresh("audit?text=four-eyes");
  await user.waitFor(user.within("policy:four-eyes").getByText("Disable"));
}

export default async function (t, world) {
  const tenant = await world.populated("approver");
  const sendMail = await holdMailForApprovers(tenant);
  const newcomer = await tenant.account("newcomer", ["agent"]);
  const wish = { kind: "tool", name: "office_echo", justification: HOSTILE, duration_seconds: 604_800 };
  const workflow = { name: "access", artifact_types: ["access"], stages: [{ name: "desk", approvers: ["role:approver"] }] };
  await tenant.ask("POST /v1/rpc/EnterpriseGovernanceService/CreateApprovalWorkflow", { workflow });
  await world.cluster.request("POST /v1/access-requests", wish, newcomer.key);

  const actions = ["incident.*", "audit.query", "approval.read", "principal.read"];
  const analyst = await tenant.logInAs(t, "ana", [await tenant.role("analyst", actions)], { colorScheme: "dark" });
  await analystReadsTheStory(analyst, tenant);

  const approver = await tenant.logInAs(t, "pat", ["approver"], { viewport: { width: 360, height: 740 } });
  await approverIsWarned(approver);
  await analyst.act("Undo");
  await approver.act("Approve anyway", { Comment: HOSTILE });
  await approver.sees("approved", "pat");
  assert.equal((await sendMail()).result.status, "SUCCESS");
  await approverDecidesOnAccess(approver, tenant);

  await overviewReadsLittle(await world.visit(t, tenant.admin.key, { clock: true }), tenant);
  await auditHidesOnlyTheConsolesReads(analyst, tenant);
  for (const { account } of [analyst, approver]) {
    assert.deepEqual((await tenant.ask(`GET /v1/audit/events?principal_id=${account.id}&outcome=OUTCOME_DENIED`)).events, []);
  }
  await approverSeesThePolicy(approver, tenant);
  await platformAdministratorIsOfferedAnAccount(await world.visit(t, world.cluster.key), tenant);
  await auditNamesThePolicyAndTheAct(analyst, tenant);
}
