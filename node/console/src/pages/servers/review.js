// Shows how a server's tools differ from those in service, and applies exactly that difference.

import { api, dryRun } from "../../api.js";
import { number } from "../../format.js";
import { html } from "../../html.js";
import { Problem } from "../../http.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { action, opened, proceed } from "../../ui/form.js";
import { badge, link, list, note, table, text } from "../../ui/layout.js";
import { callout } from "../../ui/panels.js";
import { plainly } from "../../ui/remedies.js";
import { linksFrom, warning } from "../../ui/warnings.js";
import { parameterList } from "../schema.js";
import { EFFECTS } from "../tools/state.js";
import { choiceFields, choiceOf, packed } from "./document.js";
import { toolsOf } from "./state.js";

/** @typedef {Pick<Api.Routes["PUT /v1/servers/{name}"][0], "definition" | "openapi_document">} Revision */

const UPGRADE = "POST /v1/servers/{name}:upgrade";
/** What a preview says of a new tool, and its draft shows too. */
const INTRODUCTION = /^(the risk is|its effect is|its description is:) /;

/** @type {Record<string, [string, Tone]>} */
const KINDS = { TOOL_CHANGE_KIND_ADDED: ["new", "info"], TOOL_CHANGE_KIND_REMOVED: ["removed", "bad"] };

/** @param {Api.ToolChange} change */
const isNew = (change) => change.kind === "TOOL_CHANGE_KIND_ADDED";

/** Returns the link at which the caller must log in to the server first, if that is the refusal. @param {unknown} error */
export function loginLink(error) {
  const url = error instanceof Problem && error.body.code === "CONNECTION_REQUIRED" ? error.body.details?.url : undefined;
  return url?.startsWith("https://") && html`<a class="button" href=${url} target="_blank" rel="noopener">Connect the account</a>`;
}

/** A toolset or a policy for which the Host refuses the whole upgrade, and its drafts. @param {Api.ImportRefusal} refusal */
const isBlocker = ({ reason }) => /^(it would gain excluded tools|a forbid of the policy)/.test(reason);

/**
 * @param {string} title
 * @param {Api.ImportRefusal[]} refusals
 */
function refusalsView(title, refusals) {
  const lines = refusals.map(({ name, reason }) => `${name}: ${plainly(reason)}`);
  return refusals.length > 0 && callout("warning", title, list(lines.map((line) => [text(line), linksFrom(line)])));
}

/** @param {Api.UpgradeServerResponse} plan */
const blockersView = (plan) => refusalsView("Change these first, then review the tools again", plan.refused.filter(isBlocker));

/** @param {Contract[]} drafts */
function finder(drafts) {
  const byVersion = new Map(drafts.map((draft) => [`${draft.name}@${draft.contract_version}`, draft]));
  return (/** @type {Api.ToolChange} */ change) => byVersion.get(`${change.name}@${change.to_version}`);
}

/** @typedef {{ change: Api.ToolChange, draft?: Contract }} Row */

/** @param {Row} row */
function toolCell({ change, draft }) {
  const version = draft ? change.to_version : change.from_version;
  const page = version && may("contract.read") && to(["tools", "tool", change.name], { version });
  return html`${page ? link(page, change.name) : text(change.name)}${note([change.from_version, change.to_version].filter(Boolean).join(" → "))}`;
}

/** @param {Row} row */
function textCell({ change, draft }) {
  if (!draft || !isNew(change)) return html`${text(draft?.description)}${list(change.differences)}`;
  const differences = change.differences.filter((one) => !INTRODUCTION.test(one));
  return html`${text(draft.description)}${list(differences)}${parameterList(draft)}`;
}

/**
 * @param {Api.ToolChange[]} changes
 * @param {Contract[]} drafts
 */
function changesTable(changes, drafts) {
  const draftOf = finder(drafts);
  const rows = changes.map((change) => ({ change, draft: draftOf(change) }));
  const isUnexplained = (/** @type {Api.ToolChange} */ one) => one.from_version && one.to_version && !one.differences.length;
  const unexplained = changes.filter(isUnexplained).map((one) => one.name);
  const shown = table(
    rows,
    [
      ["Tool", toolCell, "wide"],
      ["Change", ({ change }) => badge(...(KINDS[change.kind] ?? ["changed", "warn"]))],
      ["Risk", ({ draft }) => draft && badge(draft.risk_assessment)],
      ["Description and changes", textCell, "wide"],
      ["Effects", ({ draft }) => draft && EFFECTS[draft.effects]],
    ],
    "The server's last list of tools is as you have accepted it. That list can be 30 seconds old.",
  );
  return html`
    ${unexplained.length > 0 && callout("warning", "The changes of these tools can't be shown", unexplained.join(", "))}
    ${shown}
    ${note(changes.some(isNew) ? "Agents whose roles grant this server's tools can call the new ones at once." : "")}`;
}

/**
 * Only a draft shows a new tool's parameters.
 * @param {Api.ToolChange[]} changes
 * @param {Contract[]} drafts
 */
function lacksDraft(changes, drafts) {
  const draftOf = finder(drafts);
  return changes.some((change) => isNew(change) && !draftOf(change));
}

/**
 * Returns the drafts that describe the new tools. Only a server's first list becomes drafts by itself.
 * @param {string} name
 * @param {Api.UpgradeServerResponse} plan
 * @param {boolean} isStored False for a document that is only previewed.
 */
async function draftsFor(name, plan, isStored) {
  if (!may("contract.list") || !isStored) return [];
  const drafts = await toolsOf(name, "DRAFT");
  if (!lacksDraft(plan.changes, drafts) || plan.refused.some(isBlocker)) return drafts;
  // Making drafts would also bring back the tools that an administrator has retired.
  if (plan.retired.length || !may("contract.create")) return drafts;
  await api(UPGRADE, { name, drafts_only: true, tools_digest: plan.tools_digest });
  return toolsOf(name, "DRAFT");
}

/**
 * @param {string} name
 * @param {Api.UpgradeServerResponse} plan
 */
async function apply(name, { tools_digest }) {
  const { changes } = await api(UPGRADE, { name, tools_digest });
  const waiting = changes.filter((change) => !change.applied);
  return refusalsView(`${number(waiting.length)} of ${number(changes.length)} are not in effect yet`, waiting);
}

/**
 * @param {Server} server
 * @param {Revision} [revision]
 * @returns {Promise<Partial<Action>>}
 */
async function planned(server, revision) {
  const { plan, warnings } = await dryRun(UPGRADE, { name: server.name, ...revision });
  const drafts = await draftsFor(server.name, plan, !revision);
  const isUnseen = lacksDraft(plan.changes, drafts);
  const blockers = blockersView(plan);
  const refused = plan.refused.filter((one) => !isBlocker(one));
  const advice = plan.retired.length ? "Choose Draft again, then activate their drafts." : "That takes contract.list and contract.create.";
  const about = html`
    ${blockers || (isUnseen && !revision && callout("warning", "New tools need drafts, which show their parameters", advice))}
    ${refusalsView("The Host refuses these tools", refused)}
    ${refusalsView("These operations can't be served", plan.skipped)}
    ${warnings.length > 0 && callout("warning", "If you apply this", list(warnings.map(warning)))}
    ${changesTable(plan.changes, drafts)}
    ${note(plan.unchanged ? `Unchanged: ${number(plan.unchanged)}.` : "")}
    ${note(plan.retired.length ? `Retired, and staying so: ${plan.retired.join(", ")}.` : "")}
    ${plan.retired.length > 0 && draftAgain(server)}
    ${note(plan.unseen.length ? `Your account doesn't see these, so they stay: ${plan.unseen.map(({ name }) => name).join(", ")}.` : "")}`;
  if (blockers || (!revision && (isUnseen || !plan.changes.length))) return { about, confirm: "OK", run: undefined };
  const run = async () => {
    if (revision) await api("PUT /v1/servers/{name}", { name: server.name, expected_revision: server.revision, ...revision });
    if (!isUnseen) return apply(server.name, plan);
    opened.set(reviewing(server));
    return true;
  };
  const confirm = plan.changes.every(isNew) ? "Activate these tools" : "Apply these changes";
  return { about, confirm: isUnseen ? "Save and review" : confirm, run };
}

/**
 * @param {Server} server
 * @param {Revision} [revision]
 * @returns {Action}
 */
function reviewing(server, revision) {
  const again = async () => {
    opened.set(reviewing(server, revision));
    return true;
  };
  const afterLogin = (/** @type {unknown} */ error) => {
    const connect = loginLink(error);
    if (!connect) throw error;
    return { about: callout("info", "This server lists its tools after a login", "Connect your account, then continue here.", connect) };
  };
  return {
    label: "Continue",
    title: `Review the tools of ${server.name}`,
    wide: true,
    shows: true,
    prepare: () => planned(server, revision).catch(afterLogin),
    run: again,
  };
}

/**
 * @param {Server} server
 * @param {string} label
 * @param {"primary"} [tone]
 */
export const review = (server, label, tone) => action({ ...reviewing(server), label, tone, confirm: "Continue", needs: "server.upgrade" });

/** A rejected or retired version is final, so the way back is a new draft of what the server offers now. @param {Server} server */
export const draftAgain = ({ name }) =>
  action({
    label: "Draft again",
    needs: () => may("server.upgrade") && may("contract.create"),
    prepare: async () => {
      const { plan } = await dryRun(UPGRADE, { name });
      const { retired, tools_digest } = plan;
      const blockers = blockersView(plan);
      if (blockers) return { about: blockers, confirm: "OK", run: undefined };
      if (!retired.length) throw new Error(`${name} offers no tool that was rejected or retired`);
      return {
        about: `This makes drafts of ${retired.join(", ")}, and of any other changes. Agents get none until you activate it.`,
        run: () => api(UPGRADE, { name, drafts_only: true, tools_digest }),
      };
    },
    next: () => to(["tools", "drafts"], { tag: `server:${name}` }),
  });

/** @param {Server} server */
export function replaceDocument(server) {
  const remote = server.definition?.remote;
  if (!remote?.openapi) return undefined;
  const run = async (/** @type {Values} */ value) => {
    const openapi = { ...remote.openapi, ...choiceOf(value) };
    const definition = { ...server.definition, remote: { ...remote, openapi } };
    proceed(reviewing(server, { definition, openapi_document: value("document") && (await packed(value("document"))) }));
    return true;
  };
  return action({
    label: "Change operations",
    needs: () => may("server.update") && may("server.upgrade"),
    about: "You see the difference before anything is stored. The base URL stays.",
    fields: [
      { name: "document", label: "New OpenAPI document", type: "file", hint: "Without one, the stored one stays." },
      ...choiceFields(remote.openapi),
    ],
    confirm: "Continue",
    shows: true,
    run,
  });
}
