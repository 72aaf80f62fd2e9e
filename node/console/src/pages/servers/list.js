// All servers of the tenant at a glance, those that need somebody first.

import { counted, MINUTE, number, sum } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { icon } from "../../ui/icon.js";
import { badge, card, cut, empty, link, note, table, text } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { gallery, tile } from "../../ui/panels.js";
import { matching, searchField } from "../../ui/table.js";
import { useState } from "../../vendor/hooks.js";
import { readRestrictions, restrictionNotice } from "../restrictions.js";
import { addRestApi, addServer } from "./add.js";
import { checklistOf, isNew, wasCalledHere } from "./checklist.js";
import { needOf } from "./next.js";
import { cutOff, unservedTools } from "./outage.js";
import { allServers, isServing, kindOf, pace, shortTargetOf, stateBadge, targetOf } from "./state.js";
import { createTenant, isAtPlatform, otherTenants } from "./tenant.js";
import { serverUsage } from "./usage.js";

/** @typedef {{ server: Server, need?: Need, isCutOff: boolean, use?: Use }} Row */

const MAX_SHOWN = 120;
const URGENCY = { danger: 3, warning: 2, info: 1 };

/** The Host lists by name, and sorting keeps that order among equals. @type {Record<string, { label: string, key: (row: Row) => number }>} */
const ORDERS = {
  need: { label: "Needs attention first", key: (row) => (row.need ? URGENCY[row.need.tone] : 0) },
  name: { label: "By name", key: () => 0 },
  calls: { label: "Most calls first", key: (row) => row.use?.calls ?? 0 },
  added: { label: "Newest first", key: (row) => row.server.created_at_ms },
};

/**
 * @param {Row[]} rows
 * @param {Map<string, Use>} usage
 */
function callsTile(rows, usage) {
  const calls = sum([...usage.values()].map((use) => use.calls));
  const failed = sum([...usage.values()].map((use) => use.failed));
  const removed = calls - sum(rows.map((row) => row.use?.calls ?? 0));
  const about = `${number(failed)} failed${removed ? `; ${counted(removed, "call")} of removed servers` : ""}`;
  return tile({ label: "Calls in 7 days", icon: "chart", value: number(calls), about });
}

/**
 * @param {Row[]} rows
 * @param {Map<string, Use>} [usage]
 */
function tiles(rows, usage) {
  const total = (/** @type {(row: Row) => number} */ figure) => sum(rows.map(figure));
  const serving = rows.filter((row) => isServing(row.server) && !row.isCutOff).length;
  const failing = rows.filter((row) => row.server.state === "SERVER_STATE_FAILING").length;
  const tools = total((row) => row.server.active_tools);
  const drafts = total((row) => row.server.draft_tools);
  const changed = total((row) => row.server.changed_tools);
  const waiting = `${number(drafts)} to review${changed ? `; ${number(changed)} changed or gone` : ""}`;
  return html`
    <div class="tiles">
      ${tile({ label: "Serving", icon: "server", value: number(serving), about: `of ${number(rows.length)}` })}
      ${tile({ label: "Need attention", icon: "warning", value: number(rows.filter((row) => row.need).length), about: `${number(failing)} failing`, isAlarming: failing > 0 })}
      ${tile({ label: "Active tools", icon: "tool", value: number(tools), about: waiting })}
      ${usage && callsTile(rows, usage)}
    </div>`;
}

/**
 * @param {Row} row
 * @returns {Exhibit}
 */
function exhibit({ server, need, isCutOff, use }) {
  const kind = kindOf(server.definition);
  const target = shortTargetOf(server.definition);
  const figure = (/** @type {string} */ label, /** @type {number} */ value) =>
    html`<div><strong>${number(value)}</strong><span>${label}</span></div>`;
  const body = html`
    <div class="origin"><span>${kind.label}</span>${target && cut(target)}</div>
    <div class="figures">${figure("Tools", server.active_tools)}${use && [figure("Calls", use.calls), figure("Failed", use.failed)]}</div>
    ${need && html`<div class="need is-${need.tone}"><strong>${icon(need.tone)}${need.title}</strong><div class="clamp">${text(need.about)}</div></div>`}`;
  const href = may("server.read") ? to(["servers", "server", server.name]) : undefined;
  const state = isCutOff ? badge("gets no calls", "bad") : stateBadge(server);
  return { title: server.name, href, icon: kind.icon, badge: state, body, actions: need?.button };
}

/** @param {{ rows: Row[] }} props */
function Servers({ rows }) {
  const [wanted, setWanted] = useState("");
  const [order, setOrder] = useState("need");
  const textOf = (/** @type {Row} */ { server, need }) =>
    [server.name, server.state, kindOf(server.definition).label, targetOf(server.definition), need?.title].join(" ");
  const key = ORDERS[order]?.key ?? (() => 0);
  const found = matching(rows, wanted, textOf).toSorted((left, right) => key(right) - key(left));
  const onChange = (/** @type {{ currentTarget: HTMLSelectElement }} */ event) => setOrder(event.currentTarget.value);
  const options = Object.entries(ORDERS).map(([value, { label }]) => html`<option value=${value}>${label}</option>`);
  return html`
    <div class="toolbar">
      ${searchField("Search the servers", wanted, setWanted)}
      <select aria-label="Order" value=${order} onChange=${onChange}>${options}</select>
      <div class="actions">${addRestApi()}${addServer("primary")}</div>
    </div>
    ${gallery(found.slice(0, MAX_SHOWN).map(exhibit), "No server matches.")}
    ${found.length > MAX_SHOWN && html`<p class="note">${number(found.length - MAX_SHOWN)} more: search to narrow the list.</p>`}`;
}

/** @param {Api.Tenant[]} all */
function tenants(all) {
  if (!all.length) return checklistOf([]);
  /** @type {Column<Api.Tenant>[]} */
  const columns = [
    ["Tenant", (tenant) => link(to(["servers"], { tenant: tenant.name }), tenant.name)],
    ["Display name", (tenant) => tenant.display_name, "wide"],
    ["State", (tenant) => tenant.status === "TENANT_STATUS_SUSPENDED" && badge("suspended", "bad")],
  ];
  return card("Servers belong to a tenant", table(all, columns, ""), createTenant("primary"));
}

function noServers() {
  if (isAtPlatform() && may("tenant.list")) return load(otherTenants, tenants);
  if (may("server.create")) return checklistOf([]);
  return empty("There are no servers yet. An administrator of this tenant can add one.", undefined, "server");
}

/**
 * @param {Awaited<ReturnType<typeof read>>} found
 * @param {Awaited<ReturnType<typeof context>>} known
 */
function show({ servers, unserved, isChecked }, { usage, isStarting, restrictions }) {
  if (!servers.length) return noServers();
  const useOf = (/** @type {Server} */ server) => usage && (usage.get(server.name) ?? { calls: 0, failed: 0 });
  const rows = servers.map((server) => {
    const barred = cutOff(server, restrictions);
    return { server, need: barred ?? needOf(server, undefined, unserved), isCutOff: Boolean(barred), use: useOf(server) };
  });
  const isGuided = isStarting && !isAtPlatform() && !wasCalledHere(servers);
  const unchecked = !isChecked && note("Not all tools were checked, so a server that serves may not run all of its tools.");
  return html`${isGuided ? checklistOf(servers) : tiles(rows, usage)}<${Servers} rows=${rows} />${unchecked}${restrictionNotice(restrictions)}`;
}

/** The states must show even if the figures can't be read. */
async function context() {
  const [usage, isStarting, restrictions] = await Promise.all([
    serverUsage().catch(() => undefined),
    isNew().catch(() => false),
    readRestrictions(),
  ]);
  return { usage, isStarting, restrictions };
}

async function read() {
  const servers = await allServers();
  return { servers, ...(await unservedTools(servers)) };
}

export const showServers = () =>
  load(context, (known) => load(read, (found) => show(found, known), { every: ({ servers }) => pace(servers) }), { every: 5 * MINUTE });
