// What the forms about costs offer: who pays, and months.

import { api } from "../../api.js";
import { DAY } from "../../format.js";
import { may } from "../../me.js";
import { searchTools } from "../../ui/tool-search.js";
import { allPrincipals } from "../access/choices.js";

export const REVOKED = " (revoked)";

/** @param {string} dimension */
async function charged(dimension) {
  if (!may("cost.read")) return [];
  const { rows } = await api("POST /v1/cost/report", { group_by: [dimension], start_ms: Date.now() - 365 * DAY, as_billed: true });
  return rows;
}

/** @param {"cost_center" | "project"} dimension */
async function labels(dimension) {
  if (!may("cost.read")) return [];
  const [rows, { assignments }] = await Promise.all([charged(dimension), api("GET /v1/cost/assignments", { limit: 1000 })]);
  const names = new Set([...rows, ...assignments].map((one) => one[dimension]));
  return [...names].filter(Boolean).map((value) => ({ value }));
}

/** Those who may not list the accounts get the ones that have charges. */
export async function accounts() {
  if (!may("principal.list")) {
    const rows = await charged("principal");
    return rows.filter((row) => row.principal).map((row) => ({ value: row.principal_id, label: row.principal }));
  }
  const principals = await allPrincipals();
  // A new account can have the name of a revoked one, whose budget doesn't limit it.
  return principals.map((one) => ({ value: one.principal_id, label: one.name + (one.status === "PRINCIPAL_REVOKED" ? REVOKED : "") }));
}

/** Those who may not list the tools get the ones that have charges. @param {string} text */
export async function billableTools(text) {
  if (may("contract.list")) return searchTools(text);
  const rows = await charged("tool");
  return rows.filter(({ tool }) => tool !== "" && tool.toLowerCase().includes(text.toLowerCase())).map(({ tool }) => ({ value: tool }));
}

const ONE = /** @type {const} */ ({ type: "picker", single: true, free: true });

/** Each also takes a name that it doesn't offer. The Host warns of one that nothing has. @type {Field[]} */
export const PAYERS = [
  { ...ONE, name: "COST_CENTER", label: "Cost centre", options: () => labels("cost_center") },
  { ...ONE, name: "PROJECT", label: "Project", options: () => labels("project") },
  { ...ONE, name: "PRINCIPAL", label: "Account", options: accounts, listedWith: "principal.list" },
  { ...ONE, name: "TOOL", label: "Tool", search: billableTools, listedWith: "contract.list" },
];

/** Returns this month and the 24 before it, the latest first. @param {string} timeZone */
export function recentMonths(timeZone) {
  const parts = new Intl.DateTimeFormat("en", { timeZone, year: "numeric", month: "numeric" }).formatToParts();
  const part = (/** @type {string} */ type) => Number(parts.find((one) => one.type === type)?.value);
  const month = (/** @type {number} */ back) => new Date(Date.UTC(part("year"), part("month") - 1 - back)).toISOString().slice(0, 7);
  return Array.from({ length: 25 }, (_, back) => ({ value: month(back) }));
}

/** The same in the tenant's time zone. */
export async function months() {
  const { time_zone } = await api("GET /v1/cost/settings");
  return recentMonths(time_zone || "UTC");
}
