// How much servers and their tools are used, and by whom.

import { api } from "../../api.js";
import { DAY, number, sum } from "../../format.js";
import { may } from "../../me.js";
import { table } from "../../ui/layout.js";
import { who } from "../../ui/names.js";
import { count, withStoppedAsDenied } from "../events.js";
import { DENIED } from "../outcomes.js";
import { obstacleBadges } from "../restrictions.js";
import { callObstacles, EFFECTS, serverOf, toolLink } from "../tools/state.js";
import { allContracts } from "./state.js";

/** @typedef {{ calls: number, failed: number }} Use */

const weekAgo = () => Date.now() - 7 * DAY;

/** Returns the last week's use of each tool, by its name. */
export async function toolUsage() {
  if (!may("contract.usage")) return undefined;
  const { tools } = await api("POST /v1/rpc/CatalogService/GetToolUsage", { start_ms: weekAgo() });
  return new Map(tools.map((used) => [used.tool, used]));
}

/** Returns the last week's use of each server by its name, with retired tools and removed servers. Nothing if the catalogue is too large to read for it. */
export async function serverUsage() {
  if (!may("contract.usage") || !may("contract.list")) return undefined;
  const { contracts, next_cursor } = await api("GET /v1/contracts", { status: "ACTIVE", limit: 1000 });
  if (next_cursor) return undefined;
  const usage = await toolUsage();
  const active = new Set(contracts.map((tool) => tool.name));
  const hasOthers = [...(usage?.values() ?? [])].some((used) => !active.has(used.tool) && used.succeeded + used.failed > 0);
  const others = hasOthers ? await formerTools() : [];
  /** @type {Map<string, Use>} */
  const servers = new Map();
  for (const tool of byName([...others, ...contracts]).filter(serverOf)) {
    const name = serverOf(tool);
    const { succeeded = 0, failed = 0 } = usage?.get(tool.name) ?? {};
    const earlier = servers.get(name) ?? { calls: 0, failed: 0 };
    servers.set(name, { calls: earlier.calls + succeeded + failed, failed: earlier.failed + failed });
  }
  return servers;
}

/** Returns the retired and the deprecated versions. */
async function formerTools() {
  const lists = await Promise.all([allContracts({ status: "RETIRED" }), allContracts({ status: "DEPRECATED" })]);
  return lists.flat();
}

/** Keeps one version of each tool. @param {Contract[]} contracts */
const byName = (contracts) => [...new Map(contracts.map((tool) => [tool.name, tool])).values()];

/**
 * @param {Contract[]} tools
 * @param {Map<string, Api.ToolUsage> | undefined} usage
 * @param {boolean} isDown Whether their server is.
 * @param {Restrictions} restrictions
 */
export function toolsTable(tools, usage, isDown, restrictions) {
  /** @type {(heading: string, field: "succeeded" | "failed" | "denied" | "callers") => Column<Contract>} */
  const figure = (heading, field) => [heading, (tool) => usage?.get(tool.name)?.[field] ?? 0, "number"];
  const figures = [figure("Succeeded", "succeeded"), figure("Failed", "failed"), figure(DENIED, "denied"), figure("Callers", "callers")];
  const isUnserved = (/** @type {Contract} */ tool) => isDown || usage?.get(tool.name)?.available === false;
  const problems = (/** @type {Contract} */ tool) => obstacleBadges(callObstacles(restrictions, { tool: tool.name }, isUnserved(tool)));
  const versions = (/** @type {Contract} */ tool) => tools.filter((one) => one.name === tool.name).map((one) => one.contract_version);
  return table(
    byName(tools),
    [
      ["Tool", (tool) => [toolLink(tool.name), " ", problems(tool)], "wide"],
      ["Version", (tool) => versions(tool).join(", ")],
      ["Effects", (tool) => EFFECTS[tool.effects]],
      ...(usage ? figures : []),
    ],
    "None of its tools is in service.",
  );
}

/** Returns the last week's calls of these tools, by caller. @param {Contract[]} tools */
export async function callsByUser(tools) {
  if (!tools.length) return [];
  const names = new Set(tools.map((tool) => tool.name));
  /** @type {Api.AuditGroup[]} */
  const group_by = ["AUDIT_GROUP_PRINCIPAL", "AUDIT_GROUP_TOOL", "AUDIT_GROUP_OUTCOME"];
  const request = { "filter.actions": ["tool.invoke"], start_ms: weekAgo(), group_by };
  const all = await count(request);
  const own = all.filter(({ tool }) => names.has(tool));
  /** @type {Map<string, Api.AuditCount[]>} */
  const users = new Map();
  for (const one of await withStoppedAsDenied(own, request)) {
    users.set(one.principal_id, [...(users.get(one.principal_id) ?? []), one]);
  }
  return [...users].map(([id, calls]) => ({ id, calls }));
}

/** @param {Array<{ id: string, calls: Api.AuditCount[] }>} users */
export function usersTable(users) {
  const total = (/** @type {Api.AuditCount[]} */ calls) => sum(calls.map((one) => one.events));
  return table(
    users.toSorted((left, right) => total(right.calls) - total(left.calls)),
    [
      ["User", (user) => who(user.id), "wide"],
      ["Calls", (user) => total(user.calls), "number"],
      [DENIED, (user) => total(user.calls.filter((one) => one.outcome === "OUTCOME_DENIED")), "number"],
      ["Tools", (user) => number(new Set(user.calls.map((one) => one.tool)).size), "number"],
    ],
    "Nobody has called it in the last 7 days.",
  );
}
