import { api, host } from "../api.js";
import { DAY, micros, money, number, time, words } from "../format.js";
import { html } from "../html.js";
import { pretty } from "../json.js";
import { param } from "../route.js";
import { bars, meter } from "../ui/chart.js";
import { action, filters } from "../ui/form.js";
import { badge, card, empty, note, save, table, text } from "../ui/layout.js";
import { load, paged } from "../ui/load.js";
import { who } from "../ui/names.js";
import { eventsLink } from "./events.js";

const MAX_ROWS = 100;
const FORECAST_DAYS = 92;
const DIMENSIONS = ["tool", "principal", "user", "cost_center", "project", "session", "unit", "category", "day", "month"];

/** @param {Api.UsageRow} row */
const nameOf = (row) =>
  row.time ||
  row.tool ||
  row.principal ||
  row.user ||
  row.principal_id ||
  row.user_id ||
  row.cost_center ||
  row.project ||
  row.session_id ||
  row.unit ||
  row.category ||
  "(none)";

const start = () => (Number(param("days")) ? Date.now() - Number(param("days")) * DAY : 0);

const FILTERS = {
  tools: "tool",
  principals: "principal",
  users: "user",
  cost_centers: "cost centre",
  projects: "project",
  sessions: "session",
  units: "unit",
};

const filter = () => (param("named") ? { [param("only") || "tools"]: [param("named")] } : {});

const spend = () =>
  load(
    () => api("POST /v1/cost/report", { group_by: [param("by") || "tool"], start_ms: start(), filter: filter(), as_billed: true }),
    ({ rows, currency, total_micros, start_ms, end_ms }) => {
      const events = (/** @type {Api.UsageRow} */ row) => ({
        tool: row.tool,
        principal: row.principal_id || row.user_id,
        session: row.session_id,
      });
      const charges = (/** @type {Api.UsageRow} */ row) =>
        Object.values(events(row)).some(Boolean)
          ? eventsLink({ ...events(row), from: start_ms, until: end_ms }, number(row.charges))
          : row.charges;
      const list = table(
        rows.slice(0, MAX_ROWS),
        [
          ["For", nameOf],
          ["Share", (row) => meter(row.cost_micros, total_micros), "wide"],
          ["Charges", charges, "number"],
          ["Cost", (row) => money(row.cost_micros, currency), "number"],
        ],
        "Nothing was charged. Calls get their prices from a rate card: aesp cost card add",
      );
      const rest =
        rows.length > MAX_ROWS && note(`These are the first ${MAX_ROWS} of ${number(rows.length)}. For all of them: aesp cost report`);
      return card(`Spend: ${money(total_micros, currency)}`, html`${list}${rest}`);
    },
  );

/** @param {Api.BudgetForecast} budget */
const lasts = ({ renews_at_ms }) =>
  renews_at_ms && renews_at_ms < Date.now() + FORECAST_DAYS * DAY ? "not before it renews" : `not within ${FORECAST_DAYS} days`;

const forecast = () =>
  load(
    () => api("GET /v1/cost/forecast"),
    ({ unavailable, days, total, currency, budgets }) => {
      if (unavailable || !total) return card("Forecast", empty(text(`There is no forecast yet: ${unavailable}`)));
      const amount = (/** @type {number} */ value) => money(value, currency);
      const said = (/** @type {Api.CostEstimate} */ one) =>
        `${amount(one.expected_micros)}, between ${amount(one.low_micros)} and ${amount(one.high_micros)}`;
      const bar = (/** @type {Api.CostEstimate} */ one) => ({
        label: one.day.slice(5),
        title: `${one.day}: ${said(one)}`,
        values: [one.expected_micros, one.high_micros - one.expected_micros],
      });
      const ends = table(
        budgets,
        [
          ["Budget", (one) => one.name],
          ["Left", (one) => amount(one.left_micros), "number"],
          ["Runs out", (one) => one.unavailable || one.runs_out || lasts(one)],
          ["At the earliest", (one) => one.earliest],
        ],
        "No budgets to forecast.",
      );
      return card(
        `Next 30 days: ${said(total)}`,
        html`${bars(days.map(bar), { accent: "Expected", faint: "Up to, of a 90 % interval" }, amount)}${ends}`,
      );
    },
  );

/** @param {Api.BudgetStatus} status */
export function budgetUse({ budget, spent_micros, state }) {
  const { amount = 0, currency = "", scope = "" } = budget ?? {};
  if (!state)
    return budget?.target || scope === "BUDGET_SCOPE_TENANT"
      ? money(amount, currency)
      : `${money(amount, currency)} for each ${words(scope)}`;
  return html`${money(spent_micros, currency)} of ${money(amount, currency)}${meter(spent_micros, amount, { WARNING: "warn", EXCEEDED: "bad" }[state])}`;
}

const setBudget = () =>
  action({
    label: "Add a budget",
    needs: "budget.write",
    tone: "primary",
    fields: [
      { name: "name", label: "Name", required: true },
      { name: "amount", label: "Amount", required: true, hint: "In the tenant's currency, such as 1500.50." },
      {
        name: "period",
        label: "Renews",
        value: "MONTH",
        options: { DAY: "daily", WEEK: "weekly", MONTH: "monthly", QUARTER: "quarterly", YEAR: "yearly", UNSPECIFIED: "never" },
      },
      {
        name: "scope",
        label: "For",
        options: {
          TENANT: "the tenant",
          COST_CENTER: "a cost centre",
          PROJECT: "a project",
          PRINCIPAL: "a principal",
          TOOL: "a tool",
          SESSION: "a session",
        },
      },
      { name: "target", label: "Which one", hint: "If empty, each of them has the whole amount." },
      { name: "beyond", label: "Beyond it", options: { refuse: "refuse calls", approve: "ask for approval", alert: "only alert" } },
    ],
    run: (value) =>
      api("POST /v1/budgets", {
        budget: {
          name: value("name"),
          amount: micros(value("amount")),
          period: /** @type {Api.BudgetPeriod} */ (`BUDGET_PERIOD_${value("period")}`),
          scope: /** @type {Api.BudgetScope} */ (`BUDGET_SCOPE_${value("scope")}`),
          target: value("target"),
          alert_thresholds: [80, 100],
          auto_shutdown: value("beyond") === "refuse",
          needs_approval: value("beyond") === "approve",
        },
      }),
  });

/** @param {string} name */
const deleteBudget = (name) =>
  action({
    label: "Delete",
    title: `Delete the budget ${name}`,
    needs: "budget.write",
    tone: "danger",
    run: () => api("DELETE /v1/budgets/{name}", { name }),
  });

const budgets = () =>
  paged(
    (page) => api("GET /v1/budgets", page),
    (found) =>
      table(
        found.budgets,
        [
          [
            "Budget",
            ({ budget }) =>
              html`${text(budget?.name)}${note(budget?.auto_shutdown ? "hard" : budget?.needs_approval ? "needs approval beyond" : "soft")}`,
          ],
          ["For", ({ budget }) => html`${words(budget?.scope ?? "")} ${who(budget?.target ?? "")}`],
          ["Spent", budgetUse, "wide"],
          ["State", (one) => badge(one.state)],
          ["Renews", (one) => time(one.renews_at_ms)],
          ["Actions", ({ budget }) => budget && deleteBudget(budget.name), "buttons"],
        ],
        "No budgets. Add a hard one for each session, so that a runaway agent is stopped.",
      ),
    { every: 15_000 },
  );

/** @param {Api.Invoice} [invoice] */
const saveStatement = (invoice) => invoice && save(`statement-${invoice.period}.json`, [pretty(invoice.statement)]);

const closeMonth = () =>
  action({
    label: "Close a month",
    needs: "cost.close",
    tone: "primary",
    about: "Its signed statement never changes. Late usage is booked in the next open month.",
    fields: [{ name: "period", label: "Month", required: true, hint: "Such as 2026-11." }],
    run: async (value) => saveStatement(await api("POST /v1/cost/statements", { period: value("period") })),
  });

/** @param {Api.Invoice} invoice */
const download = ({ period }) =>
  action({
    label: "Download",
    title: `Download the statement of ${period}`,
    about: "aesp cost verify checks it against an audit export.",
    run: async () => saveStatement((await api("GET /v1/cost/statements", { period })).invoices[0]),
  });

const statements = () =>
  load(
    () => api("GET /v1/cost/statements"),
    ({ invoices }) =>
      table(
        invoices.toReversed(),
        [
          ["Month", (one) => one.period],
          ["Total", (one) => money(one.total_micros, one.currency), "number"],
          ["Actions", download, "buttons"],
        ],
        "No statements. Close a month that has ended to get one.",
      ),
  );

const report = () => html`
  ${filters([
    { name: "by", label: "By", options: Object.fromEntries(DIMENSIONS.map((name) => [name, words(name).replace("center", "centre")])) },
    { name: "days", label: "Time", options: { "": "this month", 7: "last 7 days", 30: "last 30 days", 365: "last 365 days" } },
    { name: "only", label: "Only the", options: FILTERS },
    { name: "named", label: "Named", type: "search" },
  ])}
  ${spend()}${forecast()}`;

/** @param {Api.PlatformCosts} found */
function tenantCosts({ tenants, totals }) {
  const list = table(
    tenants,
    [
      ["Tenant", (one) => text(one.tenant)],
      ["Cost", (one) => (one.report ? money(one.report.total_micros, one.report.currency) : text(one.unavailable)), "number"],
    ],
    "None of these tenants was charged.",
  );
  const sums = totals.map((total) => money(total.total_micros, total.currency)).join(" and ");
  return html`${list}${sums && note(`On this page: ${sums}. For all pages: aesp cost report --all-tenants`)}`;
}

const allTenants = () => html`
  ${filters([{ name: "month", label: "Month", type: "month" }])}
  ${card(
    `Spend in ${param("month") || "this month"}`,
    paged((page) => host("GET /v1/cost/tenants", { ...page, month: param("month") }), tenantCosts),
  )}`;

/** @type {import("../main.js").Page} */
export const cost = {
  title: "Cost",
  about: "What calls cost, who pays, and where it stops.",
  views: {
    spend: { label: "Spend", needs: "cost.read", show: report },
    budgets: { label: "Budgets", needs: "budget.list", show: () => card("Budgets", budgets(), setBudget()) },
    statements: { label: "Statements", needs: "cost.read", show: () => card("Statements", statements(), closeMonth()) },
    tenants: { label: "All tenants", needs: "tenant.list", show: allTenants },
  },
};
