import { allItems, api } from "../api.js";
import { counted, DAY, MINUTE, money, number, sum } from "../format.js";
import { html } from "../html.js";
import { isOwnTenant, may } from "../me.js";
import { to } from "../route.js";
import { meter } from "../ui/chart.js";
import { icon } from "../ui/icon.js";
import { card, columns, empty, linkButton, note, table } from "../ui/layout.js";
import { load, reload } from "../ui/load.js";
import { tile } from "../ui/panels.js";
import { isMyTurn } from "./approvals/lists.js";
import { budgetState, budgetUse } from "./cost/budgets.js";
import { count, eventsLink, eventTable, histogram, REQUEST_TYPES, series } from "./events.js";
import { outcomeOf, UNSUCCESSFUL } from "./outcomes.js";
import { checklist } from "./servers/checklist.js";
import { outage } from "./servers/outage.js";
import { allServers } from "./servers/state.js";

const CALLS = { "filter.actions": ["tool.invoke"] };
const LATENCY_CALLS = 200;
const SEARCHED_FOR_DENIALS = 200;
const SHOWN_BUDGETS = 5;
// Each read is an audit event, so only the calls and what needs a person are kept fresh.
const TRAFFIC = { every: 30_000 };
const URGENT = { every: MINUTE };
const SLOW = { every: 5 * MINUTE };

/**
 * @param {number} found
 * @param {string} more The cursor of the next page.
 */
const atLeast = (found, more) => `${number(found)}${more && "+"}`;

/** Reads the calls of the last day, or those of the last 30 days if there are none. */
async function calls() {
  const today = await series({ ...CALLS, start_ms: Date.now() - DAY });
  if (today.counts.length) return { ...today, range: "24h", period: "24 hours" };
  return { ...(await series({ ...CALLS, start_ms: Date.now() - 30 * DAY })), range: "30d", period: "30 days" };
}

/** @param {Awaited<ReturnType<typeof calls>>} data */
function traffic(data) {
  const { counts, range, period } = data;
  const total = sum(counts.map((one) => one.events));
  const denied = sum(counts.map((one) => (one.outcome === "OUTCOME_DENIED" ? one.events : 0)));
  const search = (/** @type {Params} */ more) => to(["audit"], { action: "tool.invoke", range, ...more });
  const start = may("contract.create") && linkButton(to(["servers"]), "Go to Servers");
  const chart = total
    ? histogram(data, (from, until) => search({ from, until }))
    : empty("No calls yet. Add a server, and connect a client.", start, "chart");
  return html`
    <div class="tiles">
      ${tile({ label: "Calls", icon: "chart", value: number(total), about: `In the last ${period}`, href: search({}) })}
      ${tile({ label: "Denials", icon: "danger", value: number(denied), about: `${Math.round((100 * denied) / (total || 1))} % of calls were denied or held`, href: search({ outcome: "OUTCOME_DENIED" }) })}
      ${latency(search({ type: "TOOL_INVOCATION", range: "24h" }))}
    </div>
    ${card("Calls over time", chart, html`<button type="button" class="quiet" onClick=${reload}>${icon("refresh")}Refresh</button>`)}`;
}

/** @param {string} href */
const latency = (href) =>
  load(
    () =>
      api("GET /v1/audit/events", {
        ...CALLS,
        start_ms: Date.now() - DAY,
        event_types: ["TOOL_INVOCATION"],
        newest_first: true,
        limit: LATENCY_CALLS,
      }),
    ({ events }) => {
      const durations = events
        .flatMap(({ metadata }) => (metadata.duration_ms ? [Number(metadata.duration_ms)] : []))
        .sort((a, b) => a - b);
      if (!durations.length)
        return tile({ label: "Latency, p95", icon: "clock", value: "–", about: "No calls ran in the last 24 hours", href });
      const percentile = (/** @type {number} */ share) => `${number(durations[Math.ceil(share * durations.length) - 1] ?? 0)} ms`;
      return tile({
        label: "Latency, p95",
        icon: "clock",
        value: percentile(0.95),
        about: `Median ${percentile(0.5)}, of ${counted(durations.length, "call")}`,
        href,
      });
    },
    SLOW,
  );

const waiting = () =>
  load(
    () => api("POST /v1/rpc/EnterpriseGovernanceService/ListPendingApprovals", { limit: 200 }),
    ({ approvals, next_cursor }) => {
      const mine = approvals.filter(isMyTurn).length;
      return tile({
        label: "Waiting for me",
        icon: "inbox",
        value: atLeast(mine, next_cursor),
        about: isOwnTenant() ? "Requests to decide" : "Without held calls",
        href: to(["approvals"]),
        isAlarming: mine > 0,
      });
    },
    URGENT,
  );

const incidents = () =>
  load(
    () => api("GET /v1/incidents", { limit: 200 }),
    ({ incidents, next_cursor }) => {
      const severe = incidents.filter((one) => ["high", "critical"].includes(one.severity)).length;
      return tile({
        label: "Open incidents",
        icon: "shield",
        value: atLeast(incidents.length, next_cursor),
        about: `${atLeast(severe, next_cursor)} high or critical`,
        href: to(["security"]),
        isAlarming: severe > 0,
      });
    },
    URGENT,
  );

const spend = () =>
  load(
    () => api("POST /v1/cost/report", { as_billed: true }),
    (report) =>
      tile({ label: "Spend", icon: "money", value: money(report.total_micros, report.currency), about: "This month", href: to(["cost"]) }),
    SLOW,
  );

const checks = () =>
  load(
    () => api("GET /v1/compliance"),
    ({ checks }) => {
      const chosen = checks.filter((check) => check.chosen);
      if (!chosen.length)
        return tile({ label: "Failing checks", icon: "clipboard", value: "–", about: "No framework is chosen", href: to(["compliance"]) });
      const failing = chosen.filter((check) => check.status === "fail").length;
      return tile({
        label: "Failing checks",
        icon: "clipboard",
        value: number(failing),
        about: `Of ${chosen.length}`,
        href: to(["compliance"], { status: "fail" }),
      });
    },
    SLOW,
  );

const busiest = () =>
  load(
    async () => {
      const totals = new Map();
      for (const one of await count({ ...CALLS, start_ms: Date.now() - DAY, group_by: ["AUDIT_GROUP_TOOL"] })) {
        if (one.tool) totals.set(one.tool, (totals.get(one.tool) ?? 0) + one.events);
      }
      return /** @type {Array<[string, number]>} */ ([...totals]).sort((a, b) => b[1] - a[1]).slice(0, 5);
    },
    (tools) =>
      table(
        tools,
        [
          ["Tool", ([tool]) => tool, "wide"],
          ["Share", ([, calls]) => meter(calls, tools[0]?.[1] ?? 0)],
          ["Calls", ([tool, calls]) => eventsLink({ action: "tool.invoke", tool }, number(calls)), "number"],
        ],
        "No tool was called in the last 24 hours.",
      ),
    SLOW,
  );

/** A budget without a state has no spend to compare, and comes last. @param {Api.BudgetStatus} status */
const usedShare = ({ budget, state, spent_micros }) => (state ? spent_micros / (budget?.amount || 1) : -1);

/** @param {Api.BudgetStatus[]} found */
function fullestBudgets(found) {
  const all = found.toSorted((left, right) => usedShare(right) - usedShare(left));
  const rows = table(
    all.slice(0, SHOWN_BUDGETS),
    [
      ["Budget", (one) => one.budget?.name],
      ["Spent", budgetUse, "wide"],
      ["State", budgetState],
    ],
    "No budgets. Set one under Cost, so that a runaway agent is stopped.",
  );
  return [rows, all.length > SHOWN_BUDGETS && note(`The ${SHOWN_BUDGETS} most used of ${number(all.length)}. All are under Cost.`)];
}

const budgets = () => load(() => allItems("budgets", (page) => api("GET /v1/budgets", page)), fullestBudgets, SLOW);

const denials = () =>
  load(
    () =>
      api("GET /v1/audit/events", {
        "filter.outcomes": UNSUCCESSFUL,
        "filter.event_types": REQUEST_TYPES,
        start_ms: Date.now() - DAY,
        newest_first: true,
        limit: SEARCHED_FOR_DENIALS,
      }),
    ({ events, next_cursor }) => {
      const denied = events.filter((event) => outcomeOf(event) === "OUTCOME_DENIED");
      const none = next_cursor ? "None among the latest requests that did not succeed." : "Nothing was denied in the last 24 hours.";
      return eventTable(denied.slice(0, 5), none);
    },
    URGENT,
  );

function show() {
  const tiles = [
    may("approval.list") && may("approval.decide") && waiting(),
    may("incident.read") && incidents(),
    may("cost.read") && spend(),
    may("compliance.read") && checks(),
  ];
  return html`
    ${checklist()}
    ${may("server.list") && load(allServers, outage, URGENT)}
    <div class="tiles">${tiles}</div>
    ${may("audit.query") && load(calls, traffic, TRAFFIC)}
    ${columns(may("audit.query") && card("Busiest tools", busiest()), may("budget.list") && card("Budgets", budgets()))}
    ${may("audit.query") && card("Latest denials", denials())}`;
}

/** @type {Page} */
export const overview = {
  title: "Overview",
  about: "What your agents do, and what needs you.",
  views: { now: { label: "Now", needs: ["audit.query", "incident.read", "cost.read", "compliance.read", "budget.list"], show } },
};
