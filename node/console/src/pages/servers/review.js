// Shows how a server's tools differ from those in service, and applies exactly that difference.

import { api, dryRun } from "../../api.js";
import { number } from "../../format.js";
import { html } from "../../html.js";
import { Problem } from "../../http.js";
import { pretty } from "../../json.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { action, opened, proceed } from "../../ui/form.js";
import { badge, block, link, list, note, table, text } from "../../ui/layout.js";
import { callout } from "../../ui/panels.js";
import { warning } from "../../ui/warnings.js";
import { parameters } from "../schema.js";
import { EFFECTS } from "../tools/state.js";
import { choiceFields, choiceOf, packed } from "./document.js";
import { toolsOf } from "./state.js";

/** @typedef {Pick<Api.Routes["PUT /v1/servers/{name}"][0], "definition" | "openapi_document">} Revision */

const UPGRADE = "POST /v1/servers/{name}:upgrade";
const INTRODUCTION = ["the risk is ", "its effect is ", "its description is: "];

/** @type {Record<string, [string, Tone]>} */
const KINDS = { TOOL_CHANGE_KIND_ADDED: ["new", "info"], TOOL_CHANGE_KIND_REMOVED: ["removed", "bad"] };

/** @param {Api.ToolChange} change */
const isNew = (change) => change.kind === "TOOL_CHANGE_KIND_ADDED";

/** Returns the link at which the caller must log in to the server first, if that is the refusal. @param {unknown} error */
export function loginLink(error) {
  const url = error instanceof Problem && error.body.code === "CONNECTION_REQUIRED" ? error.body.details?.url : undefined;
  return url?.startsWith("https://") && html`<a class="button" href=${url} target="_blank" rel="noopener">Connect the account</a>`;
}

/**
 * @param {string} title
 * @param {Api.ImportRefusal[]} refusals
 */
const refusalsView = (title, refusals) =>
  refusals.length > 0 && callout("warning", title, list(refusals.map(({ name, reason }) => `${name}: ${reason}`)));

/** @param {Contract[]} drafts */
function finder(drafts) {
  const byVersion = new Map(drafts.map((draft) => [`${draft.name}@${draft.contract_version}`, draft]));
  return (/** @type {Api.ToolChange} */ change) => byVersion.get(`${change.name}@${change.to_version}`);
}

/**
 * Returns what is known of the version that a change activates. A preview begins a new tool's differences with three sentences about
 * it, since not every new tool can have a draft.
 * @param {Api.ToolChange} change
 * @param {Contract} [draft]
 */
function described(change, draft) {
  const isIntroduced = isNew(change) && INTRODUCTION.every((start, index) => change.differences[index]?.startsWith(start));
  const [risk, effects, description] = isIntroduced
    ? INTRODUCTION.map((start, index) => change.differences[index]?.slice(start.length))
    : [];
  return {
    change,
    draft,
    risk: draft?.risk_assessment ?? risk ?? "",
    effects: draft?.effects ?? effects ?? "",
    description: draft?.description ?? description,
    differences: change.differences.slice(isIntroduced ? INTRODUCTION.length : 0),
  };
}

/** @param {ReturnType<typeof described>} row */
function toolCell({ change, draft }) {
  const version = draft ? change.to_version : change.from_version;
  const page = version && may("contract.read") && to(["tools", "tool", change.name], { version });
  return html`${page ? link(page, change.name) : text(change.name)}${note([change.from_version, change.to_version].filter(Boolean).join(" → "))}`;
}

/**
 * Models read the descriptions of parameters too, so a poisoned one must not pass unseen.
 * @param {ReturnType<typeof described>} row
 */
function textCell({ change, draft, description, differences }) {
  const shown = html`${text(description)}${list(differences)}`;
  if (!isNew(change)) return shown;
  if (!draft) return html`${shown}${note("It has no draft, so its parameters can't be shown.")}`;
  const lines = parameters(draft.parameters).map((one) => `Parameter ${one.name}${one.description && `: ${one.description}`}`);
  return html`${shown}${list(lines)}<details><summary>The whole schema</summary>${block(pretty(draft.parameters))}</details>`;
}

/**
 * @param {Api.ToolChange[]} changes
 * @param {Contract[]} drafts
 */
function changesTable(changes, drafts) {
  const draftOf = finder(drafts);
  const rows = changes.map((change) => described(change, draftOf(change)));
  const unknown = rows.filter((row) => isNew(row.change) && !row.risk).length;
  const isUnexplained = (/** @type {Api.ToolChange} */ one) => one.from_version && one.to_version && !one.differences.length;
  const unexplained = changes.filter(isUnexplained).map((one) => one.name);
  const shown = table(
    rows,
    [
      ["Tool", toolCell, "wide"],
      ["Change", ({ change }) => badge(...(KINDS[change.kind] ?? ["changed", "warn"]))],
      ["Risk", (row) => badge(row.risk)],
      ["Description and changes", textCell, "wide"],
      ["Effects", (row) => EFFECTS[row.effects]],
    ],
    "The server's last list of tools is as you have accepted it. That list can be 30 seconds old.",
  );
  return html`
    ${unknown > 0 && callout("warning", `New tools that can't be described here: ${number(unknown)}`, "Applying activates them unseen.")}
    ${unexplained.length > 0 && callout("warning", "The changes of these tools can't be shown", unexplained.join(", "))}
    ${shown}
    ${note(changes.some(isNew) ? "Agents whose roles grant this server's tools can call the new ones at once." : "")}`;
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
  const draftOf = finder(drafts);
  const lacksSome = plan.changes.some((change) => isNew(change) && !draftOf(change));
  // Making drafts would also bring back the tools that an administrator has retired.
  if (!lacksSome || plan.retired.length || !may("contract.create")) return drafts;
  await api(UPGRADE, { name, drafts_only: true, tools_digest: plan.tools_digest });
  return toolsOf(name, "DRAFT");
}

/**
 * @param {Server} server
 * @param {Api.UpgradeServerResponse} plan
 * @param {Revision} [revision]
 */
async function apply({ name, revision: expected_revision }, { tools_digest }, revision) {
  if (revision) await api("PUT /v1/servers/{name}", { name, expected_revision, ...revision });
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
  const about = html`
    ${refusalsView("The Host refuses these tools", plan.refused)}
    ${refusalsView("These operations can't be served", plan.skipped)}
    ${warnings.length > 0 && callout("warning", "If you apply this", list(warnings.map(warning)))}
    ${changesTable(plan.changes, drafts)}
    ${note(plan.unchanged ? `Unchanged: ${number(plan.unchanged)}.` : "")}
    ${note(plan.retired.length ? `Retired, and staying so: ${plan.retired.join(", ")}.` : "")}
    ${plan.retired.length > 0 && draftAgain(server)}
    ${note(plan.unseen.length ? `Your account doesn't see these, so they stay: ${plan.unseen.map(({ name }) => name).join(", ")}.` : "")}`;
  if (!plan.changes.length && !revision) return { about, confirm: "OK" };
  const confirm = plan.changes.every(isNew) ? "Activate these tools" : "Apply these changes";
  return { about, confirm, run: () => apply(server, plan, revision) };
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
      const { retired, tools_digest } = (await dryRun(UPGRADE, { name })).plan;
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
