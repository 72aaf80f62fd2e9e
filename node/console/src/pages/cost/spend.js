// What was spent, and what will be.
import { api } from "../../api.js";
import { DAY, HOUR, money, number, words } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { here, param } from "../../route.js";
import { bars, fitRange, meter } from "../../ui/chart.js";
import { filters } from "../../ui/form.js";
import { card, empty, link, note, table, text } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { eventsLink } from "../events.js";

// A chart of what was used when.

/** @typedef {{ rows: Api.UsageRow[], currency: string, finest: number }} History */

/**
 * A row's time is on the tenant's clock. It is read and shown as UTC, so that it stays as it is.
 * @param {Api.UsageRow} row
 */
const timeOf = ({ time }) => Date.parse(`${time.slice(0, 10)}T${time.slice(11, 13) || "00"}:00Z`);

/**
 * Loads the usage by day, or by hour if it has two days at most.
 * @param {{ start_ms: number, filter: Partial<Api.CostFilter> }} asked
 * @returns {Promise<History>}
 */
async function loadHistory(asked) {
  const daily = await api("POST /v1/cost/report", { ...asked, group_by: ["day"] });
  const days = daily.rows.map(timeOf);
  if (!days.length || Math.max(...days) - Math.min(...days) > DAY) return { ...daily, finest: DAY };
  const hourly = await api("POST /v1/cost/report", { ...asked, group_by: ["hour"] });
  return { ...hourly, finest: HOUR };
}

/** @param {History} history */
function historyChart({ rows, currency, finest }) {
  if (!rows.length) return undefined;
  const times = rows.map(timeOf);
  const { start, width, count } = fitRange(times, { until: Math.max(...times) + finest, finest });
  const sums = Array(count).fill(0);
  for (const row of rows) sums[Math.floor((timeOf(row) - start) / width)] += row.cost_micros;
  const hours = width < DAY ? /** @type {const} */ ({ hour: "2-digit", minute: "2-digit" }) : {};
  const labels = new Intl.DateTimeFormat(undefined, { timeZone: "UTC", month: "short", day: "numeric", ...hours });
  const amount = (/** @type {number} */ value) => money(value, currency);
  const bar = (/** @type {number} */ cost, /** @type {number} */ index) => {
    const label = labels.format(start + index * width);
    return { label, title: `From ${label}: ${amount(cost)}`, values: [cost] };
  };
  return bars(sums.map(bar), { accent: "Usage, in the tenant's time zone" }, amount);
}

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

/** Without a chosen time, a month that has no charges yet gives way to the last year. */
async function loadSpend() {
  const days = Number(param("days"));
  const report = (/** @type {number} */ start_ms) =>
    api("POST /v1/cost/report", { group_by: [param("by") || "tool"], start_ms, filter: filter(), as_billed: true });
  const asked = await report(days ? Date.now() - days * DAY : 0);
  const isWidened = !days && !asked.rows.length;
  const found = isWidened ? await report(Date.now() - 365 * DAY) : asked;
  return { ...found, isWidened, history: await loadHistory({ start_ms: found.start_ms, filter: filter() }) };
}

/**
 * Links a row to the report of its charges alone.
 * @param {Api.UsageRow} row
 */
function narrowed(row) {
  const only = `${param("by") || "tool"}s`;
  const name = nameOf(row);
  // A name stands for the account that has it now.
  const named = row.principal_id || row.user_id || name;
  return Object.hasOwn(FILTERS, only) && name !== "(none)" ? link(here({ only, named }), name) : name;
}

/** @param {Awaited<ReturnType<typeof loadSpend>>} found */
function spend({ rows, currency, total_micros, start_ms, end_ms, isWidened, history }) {
  const charges = (/** @type {Api.UsageRow} */ row) => {
    const events = { tool: row.tool, principal: row.principal_id || row.user_id, session: row.session_id };
    // The link would drop a filter by anything else, and show more than the row counts.
    const keepsFilter = !param("named") || (param("only") || "tools") === `${param("by") || "tool"}s`;
    if (!may("audit.query") || !keepsFilter || !Object.values(events).some(Boolean)) return row.charges;
    // The log has no filter for charges, so the link is not the number's.
    return [number(row.charges), " · ", eventsLink({ ...events, from: start_ms, until: end_ms }, "all events")];
  };
  const list = table(
    rows.slice(0, MAX_ROWS),
    [
      ["For", narrowed],
      ["Share", (row) => meter(row.cost_micros, total_micros), "wide", (row) => row.cost_micros],
      ["Charges", charges, "number"],
      ["Cost", (row) => money(row.cost_micros, currency), "number", (row) => row.cost_micros],
    ],
    param("named") || param("days")
      ? "No charge matches this time and filter."
      : "Nothing was charged in the last 365 days. A call costs something once its tool has a price, under Prices.",
    { partial: rows.length > MAX_ROWS },
  );
  const widened = isWidened && rows.length > 0 && note("No charge of this month matches, so these are the last 365 days.");
  const rest =
    rows.length > MAX_ROWS && note(`These are the first ${MAX_ROWS} of ${number(rows.length)}. Narrow the report to see others.`);
  return card(`Spend: ${money(total_micros, currency)}`, html`${widened}${historyChart(history)}${list}${rest}`);
}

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
      const reach = note("This is for the whole tenant, whatever the filter. It leaves out budgets that give each one the whole amount.");
      return card(
        `Next 30 days: ${said(total)}`,
        html`${bars(days.map(bar), { accent: "Expected", faint: "Up to, of a 90 % interval" }, amount)}${ends}${reach}`,
      );
    },
  );

export const report = () => html`
  ${filters([
    {
      name: "by",
      label: "Group by",
      options: Object.fromEntries(DIMENSIONS.map((name) => [name, words(name).replace("center", "centre")])),
    },
    { name: "days", label: "Time", options: { "": "this month", 7: "last 7 days", 30: "last 30 days", 365: "last 365 days" } },
    { name: "only", label: "Filter by", options: FILTERS },
    { name: "named", label: "Name", type: "search" },
  ])}
  ${load(loadSpend, spend)}${forecast()}`;
