// What a reviewer does with drafts: edit, reject or activate them.

import { api } from "../../api.js";
import { html } from "../../html.js";
import { Problem } from "../../http.js";
import { may } from "../../me.js";
import { action } from "../../ui/form.js";
import { inline, problem } from "../../ui/layout.js";
import { parameterList } from "../schema.js";
import { CLASSIFICATIONS, EFFECTS, isPin, KNOWN_TAGS } from "./state.js";

const REASON = { name: "reason", label: "Reason", required: true };
const RISKS = { LOW: "Low", MEDIUM: "Medium", HIGH: "High" };

/**
 * Throws if somebody has edited, activated or rejected the draft since it was shown.
 * @param {Contract} draft
 */
async function checkUnchanged({ name, contract_version: version, digest }) {
  const stored = await api("GET /v1/contracts/{name}", { name, version });
  if (stored.approval_status !== "DRAFT") throw new Error(`${name} is no longer a draft`);
  if (stored.digest !== digest) throw new Error(`somebody has changed ${name} since you opened it; reload the page to see how`);
}

/**
 * @param {Contract} draft
 * @returns {Field[]}
 */
const fieldsOf = (draft) => [
  {
    name: "description",
    label: "Description",
    type: "area",
    value: draft.description,
    verbatim: true,
    hint: "Models read this, in place of the server's own text.",
  },
  {
    name: "effects",
    label: "Effects",
    options: EFFECTS,
    value: draft.effects,
    hint: "A call that is not safe to repeat runs at most once.",
  },
  { name: "risk", label: "Risk", options: RISKS, value: draft.risk_assessment },
  { name: "classification", label: "Classification", options: CLASSIFICATIONS, value: draft.security_classification },
  {
    name: "tags",
    label: "Tags",
    type: "picker",
    free: true,
    options: KNOWN_TAGS,
    value: draft.compliance_tags.filter((tag) => !isPin(tag)),
    hint: "Roles, policies and toolsets choose tools by their tags. Type a new one, or choose.",
  },
];

/**
 * Returns the chosen tags with the draft's pins. Their order is part of the digest, so those that stay keep it.
 * @param {Contract} draft
 * @param {string[]} chosen
 */
function tagsOf({ compliance_tags: before }, chosen) {
  const added = chosen.filter((tag) => !before.includes(tag));
  const pin = added.find(isPin);
  if (pin) throw new Error(`the tag ${pin} would tie the tool to a server; only the server's import sets such tags`);
  return [...before.filter((tag) => isPin(tag) || chosen.includes(tag)), ...added];
}

/**
 * Returns the whole draft, with the form's values in it.
 * @param {Contract} draft
 * @param {Values} value
 */
const edited = (draft, value) => ({
  name: draft.name,
  version: draft.contract_version,
  description: value("description"),
  effects: /** @type {Api.Effects} */ (value("effects")),
  risk: /** @type {Api.Risk} */ (value("risk")),
  security_classification: value("classification"),
  tags: tagsOf(draft, value.list("tags")),
  parameters: draft.parameters,
  return_type: draft.return_type,
  supports_streaming: draft.supports_streaming,
  chunk_schema: draft.supports_streaming ? draft.chunk_schema : undefined,
  timeout_ms: draft.timeout_ms,
  required_roles: draft.required_roles,
  offered_to: draft.offered_to,
  policy_visible: draft.policy_visible,
  traits: draft.traits,
  cost_micros: draft.cost_micros,
});

/** @param {Contract} draft */
export const edit = (draft) =>
  action({
    label: "Edit",
    title: `Edit ${draft.name} ${draft.contract_version}`,
    confirm: "Save the draft",
    icon: "edit",
    needs: () => may("contract.create") && may("contract.read"),
    about: "It stays a draft. An approval of its earlier content doesn't count for the new.",
    fields: fieldsOf(draft),
    run: async (value) => {
      await checkUnchanged(draft);
      await api("POST /v1/contracts", { draft: edited(draft, value), replace_draft: true });
    },
  });

/**
 * @param {Contract} tool
 * @param {string} reason
 */
const retireVersion = ({ name, contract_version: version }, reason) =>
  api("POST /v1/contracts/{name}/versions/{version}:retire", { name, version, reason });

const LOSES_DEFAULT =
  " It is the default version, and no other takes its place: agents lose the tool. To keep it, first make another version the default.";

/**
 * @param {Contract} tool
 * @param {string} [defaultVersion]
 */
export const retire = (tool, defaultVersion) =>
  action({
    label: "Retire",
    title: `Retire ${tool.name} ${tool.contract_version}`,
    needs: "contract.retire",
    tone: "danger",
    about: `Nobody can call this version afterwards, and its running calls are cancelled.${tool.contract_version === defaultVersion ? LOSES_DEFAULT : ""}`,
    fields: [REASON],
    run: (value) => retireVersion(tool, value("reason")),
  });

/**
 * @param {Contract} draft
 * @param {string} reason
 */
async function retireDraft(draft, reason) {
  // The same request takes an active version out of service.
  await checkUnchanged(draft);
  await retireVersion(draft, reason);
}

const REJECTING = {
  needs: () => may("contract.retire") && may("contract.read"),
  fields: [REASON],
};
const FINAL =
  "A rejected version can never be activated, and the server's upgrades leave the tool out until you choose Draft again on its page.";

/** @param {Contract} draft */
export const reject = (draft) =>
  action({
    ...REJECTING,
    label: "Reject",
    title: `Reject ${draft.name} ${draft.contract_version}`,
    tone: "danger",
    about: FINAL,
    run: (value) => retireDraft(draft, value("reason")),
  });

/** @param {Contract[]} chosen */
export const rejectSelected = (chosen) =>
  action({
    ...REJECTING,
    label: "Reject selected",
    title: `Reject ${chosen.length} selected`,
    tone: "danger",
    about: html`<p>${inline(chosen.map((draft) => draft.name))}</p><p>${FINAL}</p>`,
    shows: true,
    run: async (value) => {
      /** @type {View[]} */
      const refusals = [];
      for (const draft of chosen) await retireDraft(draft, value("reason")).catch((error) => refusals.push(problem(error)));
      return html`<p>${chosen.length - refusals.length} of ${chosen.length} rejected.</p>${refusals}`;
    },
  });

/** @param {Contract} draft */
export const activate = ({ name, contract_version: version, digest }) =>
  action({
    label: "Activate",
    title: `Activate ${name} ${version}`,
    needs: "contract.activate",
    tone: "primary",
    about: "It becomes the version that agents get, exactly as it is shown here.",
    run: () => api("POST /v1/contracts/{name}/versions/{version}:activate", { name, version, expected_digest: digest }),
  });

/** @param {Contract} tool A version in service. */
export const makeDefault = ({ name, contract_version: version, digest }) =>
  action({
    label: "Make the default",
    title: `Make ${name} ${version} the default`,
    needs: "contract.activate",
    about: "It becomes the version that agents get. If it is deprecated, or given to only a share of the sessions, that ends.",
    run: () => api("POST /v1/contracts/{name}/versions/{version}:activate", { name, version, expected_digest: digest }),
  });

/** @param {Contract[]} chosen */
export const activateSelected = (chosen) =>
  action({
    label: "Activate selected",
    title: `Activate ${chosen.length} selected`,
    needs: "contract.activate",
    tone: "primary",
    about: html`
      <p>Each is activated exactly as it is shown here. One that needs an approval gets a request; activate it again after that.</p>
      ${chosen.map((draft) => html`<p>${inline([draft.name, draft.description])}</p>${parameterList(draft)}`)}`,
    shows: true,
    run: async () => {
      const wanted = chosen.map((one) => ({ name: one.name, version: one.contract_version, expected_digest: one.digest }));
      const { results } = await api("POST /v1/contracts:activate", { contracts: wanted });
      const refusals = results.flatMap(({ name, error }) =>
        error
          ? [problem(new Problem({ detail: `${name}: ${error.message}`, details: error.details, next: error.remediation_steps[0] }))]
          : [],
      );
      return html`<p>${results.length - refusals.length} of ${results.length} activated.</p>${refusals}`;
    },
  });
