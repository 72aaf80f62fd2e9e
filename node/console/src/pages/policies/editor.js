// One policy: an editor for one of its versions, and the list of all.
import { api } from "../../api.js";
import { time } from "../../format.js";
import { html } from "../../html.js";
import { Problem } from "../../http.js";
import { may } from "../../me.js";
import { go, param, to } from "../../route.js";
import { action, done, form } from "../../ui/form.js";
import { titled } from "../../ui/heading.js";
import { badge, block, card, empty, link, linkButton, list, note, table } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { who } from "../../ui/names.js";
import { callout } from "../../ui/panels.js";
import { maySimulate, nameTaken, simulate, simulateNew, validate } from "./checks.js";
import { activate, disable, remove, rollBack } from "./rollout.js";

/** @typedef {{ policy: Api.Policy, shown: Api.PolicyVersion }} Opened */

const EXAMPLE = `forbid (principal, action == AESP::Action::"tool.invoke", resource)
when { context.riskScore >= 80 };`;

/**
 * @param {string} name
 * @param {string} [version] By default, the latest.
 */
export const policyLink = (name, version) => to(["access", "policy", name], { version });

/**
 * Saves the first version of a policy.
 * @param {{ name: string, description: string, text: string, tests: string }} written
 */
export async function saveNew(written) {
  try {
    return await api("POST /v1/rpc/EnterprisePolicyService/UpdatePolicy", { ...written, expected_version: 0 });
  } catch (error) {
    const isTaken = error instanceof Problem && error.message.includes("was changed meanwhile");
    throw isTaken ? nameTaken(written.name) : error;
  }
}

/**
 * @param {Api.Policy} policy
 * @param {{ name: string, description: string, text: string, tests: string }} written
 */
async function saveNext(policy, written) {
  // The Host takes an empty description for "as before".
  if (policy.description && !written.description) throw new Error("a description can be changed but not removed; write one");
  const request = { ...written, guard_rail: policy.guard_rail, expected_version: policy.version };
  const stored = await api("POST /v1/rpc/EnterprisePolicyService/UpdatePolicy", request);
  // The Host stores nothing for a text that it has as the latest version, not even a new description.
  if (stored.policy_version !== policy.version) return stored;
  throw new Error(
    `nothing was saved: version ${stored.version} has this text and these tests; a description is saved only with a change of them`,
  );
}

/** @param {Values} value */
const sourceOf = (value) => ({ text: value("text"), tests: value("tests") });

/**
 * @param {Opened | undefined} opened
 * @returns {Field[]}
 */
function fieldsOf(opened) {
  const text = opened?.shown.text ?? EXAMPLE;
  const tests = opened?.shown.tests ?? "";
  const language = text.trimStart().startsWith("{") ? "JSON" : "Cedar";
  const edited = (/** @type {Values} */ value) =>
    (value("text") !== text || value("tests") !== tests) && badge("edited, not saved", "warn");
  const hint = "Optional. They must pass before the version is activated.";
  return [
    { name: "name", label: "Name", required: true, when: () => !opened },
    { name: "description", label: "Description", value: opened?.policy.description ?? "", guard: true },
    { name: "text", label: `Policy, in ${language}`, type: "area", required: true, verbatim: true, value: text, guard: true },
    { name: "tests", label: "Tests, in TOML", type: "area", verbatim: true, value: tests, guard: true, hint },
    { name: "edited", label: "", type: "view", show: edited },
  ];
}

/** @param {Opened} [opened] */
function editor(opened) {
  const nameOf = (/** @type {Values} */ value) => opened?.policy.name ?? value("name");
  const save = async (/** @type {Values} */ value) => {
    const written = { name: nameOf(value), description: value("description"), ...sourceOf(value) };
    const stored = await (opened ? saveNext(opened.policy, written) : saveNew(written));
    done.set(`Saved as ${stored.version}. It decides nothing until you activate it.`);
    go(policyLink(stored.name, stored.version));
  };
  const replay = (/** @type {Values} */ value) =>
    opened ? simulate({ policy_id: opened.policy.name, text: value("text") }) : simulateNew(value("name"), value("text"));
  return form(
    fieldsOf(opened),
    { label: "Validate", needs: "policy.validate", shows: true, run: (value) => validate(sourceOf(value)) },
    { label: "Simulate", needs: maySimulate, shows: true, run: replay },
    { label: opened ? "Save as a new version" : "Save the policy", needs: "policy.update", tone: "primary", run: save },
  );
}

/**
 * Says which version is shown, and which is in force.
 * @param {Opened} opened
 */
function standing({ policy, shown }) {
  const { name, active_version, canary } = policy;
  const how = canary?.shadow ? "runs in shadow, and decides nothing" : "decides for some, as a canary";
  const trial = canary ? ` Version ${canary.version} ${how}.` : "";
  if (shown.version === active_version) return callout("good", `You see version ${shown.version}, which is in force`, trial);
  const inForce = active_version ? `Version ${active_version} is in force.` : "No version is in force.";
  const buttons = [
    active_version && linkButton(policyLink(name, active_version), `Show ${active_version}`),
    !shown.failed_tests.length && activate(policy, shown, "primary"),
  ];
  return callout("warning", `You see version ${shown.version}, which is not in force`, inForce + trial, buttons);
}

/**
 * @param {Opened} opened
 * @param {Api.PolicyVersion[]} versions
 */
function history({ policy, shown }, versions) {
  // Where a tenant demands stages, only the simulation of a stored version counts.
  const replay = (/** @type {Api.PolicyVersion} */ { version }) =>
    action({
      label: "Replay",
      title: `Replay recorded calls with ${version}`,
      needs: maySimulate,
      shows: true,
      wide: true,
      run: () => simulate({ policy_id: policy.policy_id, version }),
    });
  const named = (/** @type {Api.PolicyVersion} */ one) =>
    one === shown ? html`${one.version} ${badge("shown", "info")}` : link(policyLink(policy.name, one.version), one.version);
  const rows = table(
    versions,
    [
      ["Version", (one) => html`${named(one)}${note(one.comment)}${list(one.failed_tests)}`, "wide"],
      ["Stage", (one) => (one.stage === "ACTIVE" ? badge("in force", "good") : badge(one.stage, one.stage === "DRAFT" ? "warn" : "plain"))],
      ["Saved", (one) => time(one.created_at_ms)],
      ["By", (one) => who(one.steps[0]?.by ?? "")],
      ["Actions", (one) => one.stage !== "ACTIVE" && [replay(one), activate(policy, one)], "buttons"],
    ],
    "No versions.",
  );
  return card("Versions", rows);
}

/** @param {string} policy_id */
async function get(policy_id) {
  const [policy, { versions }] = await Promise.all([
    api("GET /v1/policies/{policy_id}", { policy_id }),
    api("POST /v1/rpc/EnterprisePolicyService/ListPolicyVersions", { policy_id }),
  ]);
  return { policy, versions };
}

/** @param {Awaited<ReturnType<typeof get>>} found */
function show({ policy, versions }) {
  const shown = param("version") ? versions.find((one) => one.version === param("version")) : versions[0];
  if (!shown)
    return [titled(policy.name), empty("The policy has no such version.", linkButton(policyLink(policy.name), "Show the latest"))];
  const opened = { policy, shown };
  const body = may("policy.update")
    ? editor(opened)
    : html`${note(policy.description)}${block(shown.text)}${shown.tests && block(shown.tests)}`;
  return html`
    ${titled(policy.name)}
    ${standing(opened)}
    ${card("Policy", body, [rollBack(policy), disable(policy), remove(policy)])}
    ${history(opened, versions)}`;
}

/** @param {string} policy_id Empty for a new policy. */
export const showPolicy = (policy_id) =>
  policy_id
    ? load(() => get(policy_id), show)
    : [titled("A new policy"), card("Policy", editor(), linkButton(to(["access", "templates"]), "Start from a template"))];
