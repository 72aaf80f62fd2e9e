// Policies: the list, and an editor that validates, simulates, activates and rolls back.
import { api } from "../api.js";
import { number, time } from "../format.js";
import { html } from "../html.js";
import { may } from "../me.js";
import { go, to } from "../route.js";
import { diff } from "../ui/diff.js";
import { action, done, form } from "../ui/form.js";
import { badge, card, link, list, note, table, text } from "../ui/layout.js";
import { load, paged, reload } from "../ui/load.js";
import { eventLink } from "./events.js";

/** @typedef {import("../ui/form.js").Values} Values */

const EXAMPLE = `forbid(principal, action == AESP::Action::"tool.invoke", resource)
when { context.riskScore >= 80 };`;

export const policies = () =>
  card(
    "Policies",
    paged(
      (page) => api("GET /v1/policies", page),
      (found) =>
        table(
          found.policies,
          [
            ["Policy", (one) => html`${link(to(["access", "policy", one.name]), one.name)}${note(one.description)}`, "wide"],
            ["Status", (one) => badge(one.enabled ? "active" : "draft")],
            ["In force", (one) => one.active_version],
            ["Changed", (one) => time(one.updated_at)],
          ],
          "No policies, so roles alone decide. Write one to add conditions.",
        ),
    ),
    may("policy.update") && html`<a class="button primary" href=${to(["access", "policy"])}>Write a policy</a>`,
  );

/** @param {Values} value */
async function validate(value) {
  const { valid, errors, failed_tests, warnings } = await api("POST /v1/policies:validate", { text: value("text"), tests: value("tests") });
  return html`<p class="verdict ${valid ? "good" : "bad"}">${valid ? "It is valid." : "It is not valid."}</p>${list([...errors, ...failed_tests, ...warnings])}`;
}

/** @param {Api.SimulatePolicyResponse} simulated */
const differences = ({ replayed, changed, not_replayable, cut, differences }) => html`
  <p class="verdict">${number(changed)} of ${cut && "the last "}${number(replayed)} recorded calls would be answered otherwise.</p>
  ${not_replayable > 0 && note(`${number(not_replayable)} more can't be replayed.`)}
  ${
    changed > 0 &&
    table(
      differences,
      [
        ["Principal", (one) => one.principal_name],
        ["Tool", (one) => one.tool],
        ["Now", (one) => badge(one.now)],
        ["Then", (one) => badge(one.then)],
        ["Calls", (one) => eventLink(one.last_event_id, number(one.count), one.last_at_ms), "number"],
      ],
      "",
    )
  }`;

/**
 * @param {Api.Policy} [policy]
 * @param {Api.PolicyVersion} [latest]
 */
function editor(policy, latest) {
  const name = (/** @type {Values} */ value) => policy?.name ?? value("name");
  const simulate = async (/** @type {Values} */ value) =>
    differences(await api("POST /v1/policies:simulate", { policy_id: name(value), text: value("text") }));
  const store = async (/** @type {Values} */ value) => {
    const written = { text: value("text"), tests: value("tests"), description: value("description") };
    const request = { ...written, name: name(value), guard_rail: policy?.guard_rail, expected_version: policy?.version ?? 0 };
    const stored = await api("POST /v1/rpc/EnterprisePolicyService/UpdatePolicy", request);
    done.set(`Saved as ${stored.version}. It decides nothing until you activate it.`);
    if (policy) reload();
    else go(to(["access", "policy", stored.name]));
  };
  return form(
    [
      ...(policy ? [] : [{ name: "name", label: "Name", required: true }]),
      { name: "description", label: "Description", value: policy?.description },
      { name: "text", label: "Policy, in Cedar", type: "area", required: true, verbatim: true, value: latest?.text ?? EXAMPLE },
      {
        name: "tests",
        label: "Tests, in TOML",
        type: "area",
        value: latest?.tests,
        hint: "Optional. They must pass before the version is activated.",
      },
    ],
    { label: "Validate", needs: "policy.validate", shows: true, run: validate },
    { label: "Simulate", needs: "policy.simulate", shows: true, run: simulate },
    { label: "Save as a version", needs: "policy.update", tone: "primary", run: store },
  );
}

/**
 * @param {Api.Policy} policy
 * @param {Api.PolicyVersion[]} versions
 */
function history(policy, versions) {
  const named = { policy_id: policy.policy_id, expected_version: policy.version };
  const activate = (/** @type {Api.PolicyVersion} */ one) =>
    action({
      label: "Activate",
      title: `Activate ${policy.name} ${one.version}`,
      needs: "policy.activate",
      about: diff(policy.enabled ? policy.text : "", one.text),
      run: () => api("POST /v1/rpc/EnterprisePolicyService/ActivatePolicy", { ...named, version: one.version }),
    });
  // Where a tenant demands stages, only the simulation of a stored version counts.
  const simulate = (/** @type {Api.PolicyVersion} */ { version }) =>
    action({
      label: "Replay",
      title: `Replay recorded calls with ${version}`,
      needs: "policy.simulate",
      shows: true,
      run: async () => differences(await api("POST /v1/policies:simulate", { policy_id: policy.policy_id, version })),
    });
  const rollBack = action({
    label: "Roll back",
    title: `Roll back ${policy.name}`,
    needs: "policy.activate",
    tone: "danger",
    about: policy.canary
      ? "This ends the canary."
      : "The version that was in force before decides again. If there was none, the policy stops deciding.",
    run: () => api("POST /v1/rpc/EnterprisePolicyService/RollbackPolicy", named),
  });
  const rows = table(
    versions,
    [
      ["Version", (one) => html`${one.version}${list(one.failed_tests)}`],
      ["Stage", (one) => badge(one.stage)],
      ["Saved", (one) => time(one.created_at_ms)],
      ["Actions", (one) => one.stage !== "ACTIVE" && [simulate(one), activate(one)], "buttons"],
    ],
    "No versions.",
  );
  return card("Versions", rows, (policy.canary || policy.enabled) && rollBack);
}

/** @param {string} policy_id Empty for a new policy. */
export function showPolicy(policy_id) {
  if (!policy_id) return card("A new policy", editor());
  return load(
    () =>
      Promise.all([
        api("GET /v1/policies/{policy_id}", { policy_id }),
        api("POST /v1/rpc/EnterprisePolicyService/ListPolicyVersions", { policy_id }),
      ]),
    ([policy, { versions }]) => html`${card(text(policy.name), editor(policy, versions[0]))}${history(policy, versions)}`,
  );
}
