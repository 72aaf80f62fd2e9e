// An administrator of access: roles, giving access, keys, refusals and policies.
import assert from "node:assert/strict";
import { TEMPLATES, written } from "../../src/pages/policies/templates.js";
import { HOSTILE, tool } from "../tenant.js";

const ACTIONS = [
  ...["principal.list", "principal.read", "principal.create", "principal.rotate_key", "principal.revoke_key", "principal.update"],
  ...["role.list", "role.create", "role.update", "role.assign", "contract.list", "authorization.check", "audit.query"],
  ...["policy.list", "policy.read", "policy.update", "policy.validate", "policy.simulate", "policy.activate", "policy.delete"],
  ...["contract.read", "authorization.search"],
];
const CONDITION = "context has sourceIp";

async function addTools(tenant) {
  const tools = [tool("read", {}, { readOnlyHint: true }), tool("mail", {}, { destructiveHint: true })];
  const { drafts } = await tenant.ask("POST /v1/contracts:import-mcp", {
    tools,
    version: "1.0.0",
    name_prefix: "office_",
    tags: ["server:office"],
  });
  for (const { name } of drafts) await tenant.ask(`POST /v1/contracts/${name}/versions/1.0.0:activate`, {});
}

const decide = (tenant, principal_id, name, context = {}) =>
  tenant.ask("POST /v1/authorize", { principal_id, action: "tool.invoke", resource: `tool:${name}`, context });
const mayCall = async (...question) => (await decide(...question)).authorized;
const roleNamed = async (tenant, name) => (await tenant.ask("GET /v1/roles")).roles.find((role) => role.name === name);

/** Makes a call that must be refused with this code. */
async function refusedCall(tenant, key, name, code) {
  const { session_id } = await tenant.cluster.request("POST /v1/sessions", {}, key);
  await assert.rejects(tenant.cluster.request(`POST /v1/sessions/${session_id}/tools/${name}:call`, { args: {} }, key), { code });
}

async function editsRoles(user, tenant) {
  await user.press("Roles");
  await user.press("Create role");
  await user.fill({ Name: "readers", Description: HOSTILE, Grants: [{ On: "office_read" }] });
  await user.looksAt("Call tools");
  await user.press("Create role");
  await user.sees("tool:office_read");

  await user.act("Edit", { Grants: [null, null, { On: "All tools of office" }] }, { row: "legacy", confirm: "Save" });
  const { grants, inherits } = await roleNamed(tenant, "legacy");
  assert.deepEqual(grants, [...LEGACY.grants, { actions: ["tool.invoke"], resources: ["tag:server:office"] }]);
  assert.deepEqual(inherits, LEGACY.inherits);
}

/** Nothing that it names is among the pickers' choices. */
const LEGACY = {
  name: "legacy",
  inherits: ["agent"],
  grants: [
    { actions: ["tool.invoke"], resources: ["tool:git_*", "tool:pay@1.*", "tag:gone"] },
    { actions: ["*"], resources: ["session:own"] },
  ],
};

/** Returns the new account's key. */
async function givesAccess(user, tenant, erin) {
  await user.press("People and accounts");
  await user.waitFor(user.within("mallory").getByText("suspended"));
  await user.act("Give access", { "Person or account": "erin", Roles: "readers" }, { result: `only when ${CONDITION}` });
  const { assignments } = await tenant.ask("GET /v1/principals/erin");
  assert.deepEqual(assignments.map(({ role, condition }) => [role, condition]).sort(), [
    ["agent", CONDITION],
    ["readers", ""],
  ]);

  await user.press("Give access");
  await user.fill({ To: "New account", Name: "helper", Roles: "readers" });
  await user.tabTo(user.scope.getByRole("combobox", { name: "Roles" }));
  await user.page.keyboard.press("ArrowDown");
  // The second choice takes the first back.
  for (const key of ["Enter", "ArrowDown", "Enter"]) {
    await user.waitFor(user.scope.getByRole("listbox"), key === "Enter" ? "visible" : "detached");
    await user.page.keyboard.press(key);
  }
  await user.waitFor(user.scope.getByRole("listbox"), "detached");
  await user.press("Give access");
  const key = await user.copy("the key");
  assert((await user.copy("the configuration")).includes(key));
  await user.looksAt("never shown again");
  await user.press("Close");
  assert.deepEqual([await mayCall(tenant, "helper", "office_read"), await mayCall(tenant, "helper", "office_mail")], [true, false]);

  await user.act("Give access", { "Person or account": "mallory" }, { result: "The account is suspended" });
  await user.act("Give access", { "Person or account": "helper" }, { result: "Bearer YOUR_API_KEY" });

  const expires_at_ms = Date.parse("2099-01-06T00:00+09:00");
  await tenant.ask("POST /v1/service-accounts", { name: "temp", expires_at_ms });
  await user.act("Give access", { "Person or account": "temp" }, { result: "The account itself ends earlier, on 6 Jan 2099" });
  await user.press("temp");
  await user.press("Change the end");
  assert.equal(await user.scope.getByLabel("Last day").inputValue(), "2099-01-05");
  await user.scope.getByLabel("Last day").fill("2099-03-31");
  await user.press("Save");
  await user.sees("1 Apr 2099");
  await user.open("access/principals");

  await user.press("Groups");
  await user.act("Give access", { Group: erin.group, Roles: "legacy" }, { result: "It holds no secret" });
  await user.sees("legacy");
  assert(await mayCall(tenant, "erin", "office_mail"));
  return key;
}

/** Returns the key that remains. */
async function revokesOneKey(user, tenant, old) {
  await user.press("People and accounts");
  await user.press("helper");
  await user.press("Rotate key");
  await user.fill({ "The current key ends": "in a day" });
  await user.press("Rotate key");
  const key = await user.copy("the key");
  await user.press("Close");
  await user.looksAt("Old key", "at most once an hour");
  await tenant.cluster.request("POST /v1/sessions", {}, old);
  await user.act("Revoke", {}, { row: "Old key" });
  await assert.rejects(tenant.cluster.request("POST /v1/sessions", {}, old), { status: 401 });
  return key;
}

async function mendsARefusal(user, tenant, key) {
  await refusedCall(tenant, key, "office_mail", "INSUFFICIENT_PERMISSIONS");
  await user.press("Refusals");
  await user.looksAt(/^No role granted it$/);
  await user.press(/^\d+ \w+ 20\d\d/, "office_mail");
  await user.act("Grant", {}, { result: "office_mail: No server is running" });
  assert.deepEqual((await roleNamed(tenant, "call-office_mail")).grants, [{ actions: ["tool.invoke"], resources: ["tool:office_mail"] }]);
  await user.sees("Granted since");
  await user.open("access/refusals");
  await user.waitFor(user.within("office_mail").getByText("granted since"));
  assert.equal(await user.within("office_mail").getByRole("button", { name: "Grant" }).count(), 0);
}

async function findsTheFailedCondition(user, tenant) {
  const condition = 'context has sourceIp && context.sourceIp.isInRange(ip("192.0.2.0/24"))';
  const { key } = await tenant.account("remote", ["agent"]);
  await tenant.ask("PUT /v1/principals/remote/roles/readers", { condition });
  await refusedCall(tenant, key, "office_read", "INSUFFICIENT_PERMISSIONS");
  await user.openAfresh("access/refusals");
  await user.sees(`For remote, the role readers counts only when ${condition}`, "This request came from");
  assert.equal(await user.within("remote").getByRole("button", { name: "Grant" }).count(), 0);
  await user.press("Open the account", "remote");
  await user.waitFor(user.within("office_read").getByText("depends on the call"));
  await user.sees(`The role readers counts only when ${condition}`);
}

async function seesWhoCannotCall(user, tenant) {
  const { id } = await tenant.account("roleless", ["readers"]);
  await tenant.account("keyless", ["agent", "readers"]);
  const { api_keys } = await tenant.ask("GET /v1/principals/keyless");
  await tenant.ask(`DELETE /v1/service-accounts/keyless/keys/${api_keys[0].key_id}`);
  for (const page of ["access/principals", "tools/tool/office_read"]) {
    await user.openAfresh(page);
    await user.waitFor(user.within("roleless").getByText("lacks the role agent"));
    await user.waitFor(user.within("keyless").getByText("no key"));
    assert.doesNotMatch(await user.within("helper").innerText(), /no key|lacks the role|sessions restricted/);
  }
  await user.openAfresh("access/principals");
  await user.waitFor(user.within("alex").getByText("active"));
  await user.act("Give access", { "Person or account": "roleless" }, { result: "Bearer YOUR_API_KEY" });
  await user.waitFor(user.within("roleless").getByText("active"));

  const text = `forbid (principal == AESP::Principal::"${id}", action == AESP::Action::"session.create", resource);`;
  await tenant.ask("POST /v1/rpc/EnterprisePolicyService/UpdatePolicy", { name: "no-sessions", text });
  await tenant.ask("POST /v1/rpc/EnterprisePolicyService/ActivatePolicy", { policy_id: "no-sessions" });
  await user.press("roleless");
  await user.waitFor(user.within("office_read").getByText("sessions restricted"));
  await tenant.ask("DELETE /v1/policies/no-sessions");
}

async function seesTheBlockedTool(user) {
  await user.open("tools/tool/office_mail");
  await user.sees("The policy blocked-tools forbids this tool to everybody");
  await user.waitFor(user.within("helper").getByText("blocked by a policy"));
  assert.equal(await user.scope.getByText(/^active$|Give an agent a role/).count(), 0);
  await user.press("Access");
}

async function managesAPolicy(user, tenant, key) {
  const allowed = async () => [await mayCall(tenant, "helper", "office_read"), await mayCall(tenant, "helper", "office_mail")];
  await user.press("Access");
  await user.press("Policies");
  await user.press("Start from a template");
  await user.looksAt("Block tools");
  await user.press("Use", "Block tools");
  await user.tabTo(user.scope.getByRole("combobox", { name: "Tools" }));
  await user.page.keyboard.press("ArrowDown");
  await user.sees("All tools of office");
  assert.doesNotMatch(await user.scope.getByRole("listbox").innerText(), /mcp-(tool|shape):/);
  await user.fill({ Tools: "office_mail" });
  await user.press("Save the policy");
  await user.sees("You see version 1.0.0, which is not in force");
  await user.act("Activate");
  await refusedCall(tenant, key, "office_mail", "POLICY_VIOLATION");
  await seesTheBlockedTool(user);
  await user.press("Refusals");
  await user.press("Open blocked-tools");
  await user.sees("You see version 1.0.0, which is in force");

  const forbid = (when) => `forbid (principal, action == AESP::Action::"tool.invoke", resource) when { ${when} };`;
  await user.fill({ "Policy, in Cedar": forbid("context.nothing"), "Tests, in TOML": "" });
  await user.press("Validate");
  await user.sees("It is not valid", "edited, not saved");
  await user.warned(() => user.press("Roles"), { discard: false });
  await user.fill({ "Policy, in Cedar": forbid('resource.name == "office_read"') });
  await user.sees("You have changed the form since this result");
  await user.press("Simulate");
  await user.sees(/^[1-9]\d* of \d+ recorded calls/);
  await user.press("Save as a new version");
  await user.looksAt("You see version 1.1.0, which is not in force", "Version 1.0.0 is in force");
  await user.act("Activate");
  assert.deepEqual(await allowed(), [false, true]);

  await user.sees("You see version 1.1.0, which is in force");
  await user.act("Disable");
  assert.deepEqual(await allowed(), [true, true]);
  await user.act("Enable");
  assert.deepEqual(await allowed(), [false, true]);
  await user.act("Roll back");
  assert.deepEqual(await allowed(), [true, false]);
  await user.act("Delete");
  await user.sees("No policies");
  assert.deepEqual(await allowed(), [true, true]);
}

/** For each template: its input, and for some a call that it must stop and one that it must not. Its own tests cover the rest. */
const TRIALS = {
  "blocked-tools": { given: ["tag:server:office", 'tag:"\\'], stops: ["office_read"] },
  "approved-tools": { given: ["tool:office_mail"], stops: ["office_mail"], lets: ["office_read"], holds: true },
  "approved-high-risk": { given: [], stops: ["office_mail"], lets: ["office_read"], holds: true },
  "read-only": { given: ["readers", "auditor"], stops: ["office_mail"], lets: ["office_read"] },
  "calls-per-session": { given: ["2000"], lets: ["office_read"] },
  "known-networks": {
    given: ["192.0.2.0/24, 2001:db8::/32"],
    stops: ["office_read", { sourceIp: "198.51.100.7" }],
    lets: ["office_read", { sourceIp: "192.0.2.7" }],
  },
  "risky-callers": { given: ["80"], stops: ["office_read", { riskScore: "80" }], lets: ["office_read", { riskScore: "79" }] },
  "real-values": { given: ["office_mail", '"\\'], lets: ["office_mail"] },
  "read-only-after-restricted": { given: [], lets: ["office_mail"] },
};

async function isListedAsHeld(tenant, template, given) {
  const { warnings } = await tenant.ask("POST /v1/policies:validate", { text: written(template, given).text });
  assert.doesNotMatch(warnings.join(), /workflow/);
  const held = async (action_properties) => {
    const question = { subject: { type: "principal", id: "helper" }, action: "tool.invoke", action_properties, resource: { type: "tool" } };
    const { found } = await tenant.ask("POST /v1/access:search", { question, sought: "ACCESS_SOUGHT_RESOURCE" });
    return found.filter(({ id }) => id === "office_mail").map(({ properties }) => properties.needs_approval);
  };
  assert.deepEqual(await held({ or_with_approval: true }), [true]);
  assert.deepEqual(await held({}), []);
}

async function dependsOnThePolicy(tenant, name) {
  const { policy_id } = await tenant.ask(`GET /v1/policies/${name}`);
  const resource = { type: "tool", id: "office_read" };
  const question = { subject: { type: "principal" }, action: "tool.invoke", action_properties: { with_limits: true }, resource };
  const { found } = await tenant.ask("POST /v1/access:search", { question, sought: "ACCESS_SOUGHT_SUBJECT" });
  assert.deepEqual(found.find(({ properties }) => properties.name === "helper")?.properties.depends_on, [policy_id]);
}

async function everyTemplateHolds(tenant) {
  for (const template of TEMPLATES) {
    const { name } = template;
    const { given, stops, lets, holds = false } = TRIALS[name];
    await tenant.ask("POST /v1/rpc/EnterprisePolicyService/UpdatePolicy", { name, ...written(template, given) });
    // The Host activates no version whose tests fail.
    await tenant.ask("POST /v1/rpc/EnterprisePolicyService/ActivatePolicy", { policy_id: name });
    if (lets) assert(await mayCall(tenant, "helper", ...lets), name);
    if (stops) {
      const { authorized, decision_reason } = await decide(tenant, "helper", ...stops);
      assert.deepEqual([authorized, /approv/i.test(decision_reason)], [false, holds], `${name}: ${decision_reason}`);
    }
    if (holds) await isListedAsHeld(tenant, template, given);
    if (name === "known-networks") await dependsOnThePolicy(tenant, name);
    await tenant.ask(`DELETE /v1/policies/${name}`);
  }
}

async function asksForRoles(t, user, tenant) {
  const stages = [{ name: "desk", approvers: ["role:approver"], escalate_after_seconds: 3600, escalate_to: ["role:tenant-admin"] }];
  const workflow = { name: "roles", artifact_types: ["role"], when: { names: ["readers", "call-office_mail"] }, stages };
  await tenant.account("late", []);
  const approver = await tenant.logInAs(t, "paula", ["approver"]);
  await tenant.ask("POST /v1/rpc/EnterpriseGovernanceService/CreateApprovalWorkflow", { workflow });
  await user.openAfresh("access");
  await user.press("Give access");
  await user.fill({ "Person or account": "late", Roles: ["readers", "call-office_mail"] });
  await user.scope.getByLabel("Last day").fill("2099-01-05");
  await user.press("Give access");
  await user.sees("The role readers is not assigned: this needs approval first.", "Assigned, and staying so: agent.");
  assert.doesNotMatch(await user.scope.innerText(), /apr_/);
  assert.equal(await user.scope.getByRole("link", { name: /^request [12]$/ }).count(), 2);
  await user.discard();
  await approver.open("approvals");
  await approver.press("Give the role readers to late");
  await approver.sees(/^until 6 Jan 2099/, /also the role tenant-admin/);

  const account = { name: "newbot", roles: ["readers"], expires_at_ms: Date.UTC(2098, 5, 15) };
  await assert.rejects(tenant.ask("POST /v1/service-accounts", account), { code: "APPROVAL_REQUIRED" });
  await approver.open("approvals");
  await approver.press("Give the role readers to the new account newbot");
  await approver.sees(/^as long as the account/);
}

async function grantsAToolThatNeedsApproval(user, tenant) {
  const text = '@approval("calls") forbid (principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"office_read");';
  await tenant.ask("POST /v1/rpc/EnterprisePolicyService/UpdatePolicy", { name: "ask-first", text });
  await tenant.ask("POST /v1/rpc/EnterprisePolicyService/ActivatePolicy", { policy_id: "ask-first" });
  await refusedCall(tenant, (await tenant.account("novice", ["agent"])).key, "office_read", "INSUFFICIENT_PERMISSIONS");
  await user.openAfresh("access/refusals");
  await user.act("Grant", {}, { row: "novice", result: /^novice has the role [\w-]+, but check this$/ });
  await user.waitFor(user.within("novice").getByText("granted since"));
  await tenant.ask("POST /v1/rpc/EnterprisePolicyService/DisablePolicy", { policy_id: "ask-first" });
}

async function grantsNoRetiredTool(user, tenant) {
  await tenant.ask("POST /v1/contracts/office_mail/versions/1.0.0:retire", { reason: "unused" });
  await user.openAfresh("access/refusals");
  await user.waitFor(user.within("office_mail").getByText("the tool is gone").first());
  assert.equal(await user.within("office_mail").getByRole("button", { name: "Grant" }).count(), 0);
}

/** The role's condition is not met here, so the Host's refusal says nothing of the second factor. */
async function seesASecondFactorBesideACondition(user, tenant) {
  const text = `@step_up("enter a one-time code")
    forbid (principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"office_read")
    unless { context has authentication && context.authentication.amr.contains("otp") };`;
  await tenant.ask("POST /v1/rpc/EnterprisePolicyService/UpdatePolicy", { name: "second-factor", text });
  await tenant.ask("POST /v1/rpc/EnterprisePolicyService/ActivatePolicy", { policy_id: "second-factor" });
  await user.openAfresh("access/principal/remote");
  const row = user.within("office_read").filter({ hasText: "The role readers counts only when" });
  await user.waitFor(row.getByText("It can need a stronger login: enter a one-time code"));
}

export default async function (t, world) {
  const tenant = await world.tenant("admin");
  await addTools(tenant);
  await tenant.ask("POST /v1/roles", { role: LEGACY });
  const erin = await tenant.person("erin");
  await erin.token();
  await tenant.ask("PUT /v1/principals/erin/roles/agent", { condition: CONDITION });
  await tenant.account("mallory", ["agent"]);
  await tenant.ask("POST /v1/threats/actions", { action: "suspend", target: "mallory" });

  const user = await tenant.logInAs(t, "alex", [await tenant.role("access-admin", ACTIONS)]);
  await user.press("Access");
  await editsRoles(user, tenant);
  const first = await givesAccess(user, tenant, erin);
  const key = await revokesOneKey(user, tenant, first);
  await mendsARefusal(user, tenant, key);
  await findsTheFailedCondition(user, tenant);
  await seesWhoCannotCall(user, tenant);
  await managesAPolicy(user, tenant, key);
  await everyTemplateHolds(tenant);
  await grantsAToolThatNeedsApproval(user, tenant);
  await asksForRoles(t, user, tenant);
  await grantsNoRetiredTool(user, tenant);
  await seesASecondFactorBesideACondition(user, tenant);
}
