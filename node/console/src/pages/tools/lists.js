// The catalogue, and the drafts that wait for review.
import { api } from "../../api.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { here, param, to } from "../../route.js";
import { filters } from "../../ui/form.js";
import { badge, card, empty, link, linkButton, note, table } from "../../ui/layout.js";
import { load, paged } from "../../ui/load.js";
import { useState } from "../../vendor/hooks.js";
import { readRestrictions, restrictionNotice } from "../restrictions.js";
import { activateSelected, edit, rejectSelected } from "./review.js";
import { EFFECTS, serverOf, state, toolLink, withoutDefault } from "./state.js";

/** Most catalogues fit one page, so that sorting covers all of them. */
const PAGE = 500;
const SUMMARY_LENGTH = 160;
const STATUSES = { ACTIVE: "Active", DEPRECATED: "Deprecated", RETIRED: "Retired or rejected" };
/** The filters search all pages. */
const TABLE = { search: false };

/** @type {Field[]} */
const SEARCH = [
  { name: "text", label: "Name or description", type: "search" },
  { name: "tag", label: "Tag" },
];

/** @param {Contract} tool */
function title({ name, contract_version: version, description }) {
  const summary = description.length > SUMMARY_LENGTH ? `${description.slice(0, SUMMARY_LENGTH)}…` : description;
  return html`${toolLink(name, version)}${note(summary)}`;
}

/** @param {Contract} tool */
function serverFilter(tool) {
  const server = serverOf(tool);
  return server && link(here({ tag: `server:${server}` }), server);
}

/** @type {Column<Contract>[]} */
const COLUMNS = [
  ["Tool", title, "wide", (tool) => tool.name],
  ["Server", serverFilter],
  ["Version", (tool) => tool.contract_version],
  ["Effects", (tool) => EFFECTS[tool.effects], undefined, (tool) => Object.keys(EFFECTS).indexOf(tool.effects)],
  ["Risk", (tool) => badge(tool.risk_assessment), undefined, (tool) => ["LOW", "MEDIUM", "HIGH"].indexOf(tool.risk_assessment)],
];

/**
 * @param {Api.ContractStatus} status
 * @param {Paging} page
 */
async function read(status, page) {
  const found = await api("GET /v1/contracts", { ...page, status, text: param("text"), tag: param("tag") });
  // The list must show even if this can't be read.
  const lacking = await withoutDefault(found.contracts).catch(() => []);
  return { ...found, lacksDefault: new Set(lacking) };
}

/** @typedef {Awaited<ReturnType<typeof read>>} Page */

/**
 * @param {Api.ContractStatus} status
 * @param {(page: Page) => View} show
 */
const contracts = (status, show) => paged((page) => read(status, page), show, { limit: PAGE });

/** @param {string} advice For a list that no filter narrows. */
function nothing(advice) {
  if (param("text") || param("tag"))
    return empty("No tool matches.", linkButton(here({ text: "", tag: "" }), "Clear the filters"), "search");
  return empty(advice, may("server.create") && linkButton(to(["servers"]), "Go to Servers", "primary"), "tool");
}

/** @param {Restrictions} restrictions */
function listed(restrictions) {
  const status = /** @type {Api.ContractStatus} */ (param("status") || "ACTIVE");
  const show = (/** @type {Page} */ page) => {
    const stateOf = (/** @type {Contract} */ tool) => state(tool, restrictions, page.unserved, page.lacksDefault.has(tool.name));
    if (page.contracts.length) return table(page.contracts, [...COLUMNS, ["State", stateOf]], "", TABLE);
    return status === "ACTIVE" ? nothing("No tool is active yet. Add a server, then activate its drafts.") : empty("No tool matches.");
  };
  return [restrictionNotice(restrictions), card("Catalogue", contracts(status, show))];
}

export const catalogue = () =>
  html`${filters([...SEARCH, { name: "status", label: "Status", options: STATUSES }])}${load(readRestrictions, listed, { address: param("tenant") })}`;

/** @param {{ found: Contract[] }} props */
function Drafts({ found }) {
  // By digest, so that a draft that was replaced since is no longer selected.
  const [digests, setDigests] = useState(/** @type {string[]} */ ([]));
  if (!found.length) return card("Drafts", nothing("No drafts. Add a server, and its tools wait here for your review."));
  const chosen = found.filter((one) => digests.includes(one.digest));
  const toggle = (/** @type {Contract} */ { digest }) =>
    setDigests(digests.includes(digest) ? digests.filter((one) => one !== digest) : [...digests, digest]);
  const box = (/** @type {Contract} */ one) =>
    html`<input type="checkbox" aria-label="Select ${one.name}" checked=${chosen.includes(one)} onChange=${() => toggle(one)} />`;
  const isAll = chosen.length === found.length;
  const toggleAll = () => setDigests(isAll ? [] : found.map((one) => one.digest));
  const all = html`<button type="button" onClick=${toggleAll}>${isAll ? "Select none" : "Select all"}</button>`;
  const selects = may(["contract.activate", "contract.retire"]);
  const columns = [...COLUMNS];
  if (selects) columns.unshift(["Select", box, "buttons"]);
  if (may("contract.create")) columns.push(["Actions", edit, "buttons"]);
  const buttons = selects && [all, chosen.length > 0 && [rejectSelected(chosen), activateSelected(chosen)]];
  return card("Drafts", table(found, columns, "", TABLE), buttons);
}

export const drafts = () => html`${filters(SEARCH)}${contracts("DRAFT", (page) => html`<${Drafts} found=${page.contracts} />`)}`;
