// Budgets: what they have cost, what they don't limit, and their form.
import { api } from "../../api.js";
import { moment, money, number, time, words } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { meter } from "../../ui/chart.js";
import { action } from "../../ui/form.js";
import { badge, card, facts, link, note, table, text } from "../../ui/layout.js";
import { load, paged, reload } from "../../ui/load.js";
import { who } from "../../ui/names.js";
import { count, decimal, exactly, micros } from "./amounts.js";
import { accounts, PAYERS, REVOKED } from "./choices.js";

/** @typedef {Partial<Api.BudgetDefinition>} Budget */

/** @type {Record<string, string>} */
const PERIODS = { DAY: "daily", WEEK: "weekly", MONTH: "monthly", QUARTER: "quarterly", YEAR: "yearly", UNSPECIFIED: "never" };
const SCOPES = {
  TENANT: "the tenant",
  COST_CENTER: "a cost centre",
  PROJECT: "a project",
  PRINCIPAL: "an account",
  TOOL: "a tool",
  SESSION: "a session",
};
const BEYOND = { refuse: "refuse calls", approve: "ask for approval", alert: "only alert" };

/** @type {Budget} */
const FRESH = { period: "BUDGET_PERIOD_MONTH", scope: "BUDGET_SCOPE_TENANT", alert_thresholds: [80, 100], auto_shutdown: true };

/** @param {Budget} budget */
function beyond({ auto_shutdown, needs_approval }) {
  if (auto_shutdown) return "refuse";
  return needs_approval ? "approve" : "alert";
}

/** @param {string} scope */
const scopeName = (scope) => words(scope).replace("center", "centre").replace("principal", "account");

/** @param {Api.BudgetStatus} status */
function unpriced({ unpriced_tool_count: total, unpriced_tools: named }) {
  if (!total) return undefined;
  const more = total > named.length ? ` and ${number(total - named.length)} more` : "";
  const remedy = may("cost.configure") && may("cost.read") && link(to(["cost", "prices"]), "Set prices");
  return html`<div>${badge("Doesn't limit tools without a price", "warn")}${note(named.join(", ") + more)}${remedy}</div>`;
}

/** @param {Api.BudgetStatus} status */
export function budgetUse(status) {
  const { budget, spent_micros, state } = status;
  const { amount = 0, currency = "", scope = "", target = "" } = budget ?? {};
  const whole = exactly(amount, currency);
  const each = target || scope === "BUDGET_SCOPE_TENANT" ? "" : ` for each ${scopeName(scope)}`;
  if (!state) return html`Limit: ${whole}${each}${unpriced(status)}`;
  const filled = meter(spent_micros, amount, { WARNING: "warn", EXCEEDED: "bad" }[state]);
  const reserved = status.held_micros > 0 && note(`${money(status.held_micros, currency)} more is reserved for calls without an outcome`);
  return html`${money(spent_micros, currency)} of ${whole}${filled}${reserved}${unpriced(status)}`;
}

/**
 * @param {Budget} budget
 * @returns {Field[]}
 */
function fieldsOf(budget) {
  const scope = budget.scope?.replace("BUDGET_SCOPE_", "");
  /** @type {(field: Field) => Field} */
  const target = (field) => ({
    ...field,
    value: field.name === scope ? budget.target : "",
    hint: "If empty, each one has the whole amount.",
    when: (value) => value("scope") === field.name,
  });
  const percentages = [25, 50, 80, 90, 100].map((share) => ({ value: String(share) }));
  const alerts = budget.alert_thresholds?.map(String);
  const amount = budget.amount === undefined ? "" : decimal(budget.amount);
  return [
    {
      name: "amount",
      label: "Amount",
      required: true,
      value: amount,
      hint: `In ${budget.currency ?? "the tenant's currency"}, such as 1500.50.`,
    },
    { name: "period", label: "Renews", value: budget.period?.replace("BUDGET_PERIOD_", ""), options: PERIODS },
    { name: "scope", label: "For", value: scope, options: SCOPES },
    ...[...PAYERS, { name: "SESSION", label: "Session" }].map(target),
    { name: "beyond", label: "Beyond it", value: beyond(budget), options: BEYOND },
    {
      name: "workflow",
      label: "Approval workflow",
      value: budget.approval_workflow,
      hint: "Optional.",
      when: (value) => value("beyond") === "approve",
    },
    { name: "alerts", label: "Alert at (%)", type: "picker", free: true, value: alerts, options: percentages },
  ];
}

/**
 * Returns the budget with what the form says. Its dates and its time zone stay.
 * @param {Budget} budget
 * @param {Values} value
 * @returns {Budget}
 */
const changed = (budget, value) => ({
  ...budget,
  amount: micros(value("amount")),
  period: /** @type {Api.BudgetPeriod} */ (`BUDGET_PERIOD_${value("period")}`),
  scope: /** @type {Api.BudgetScope} */ (`BUDGET_SCOPE_${value("scope")}`),
  target: value(value("scope")),
  // The Host fills this in from the target.
  cost_center: "",
  alert_thresholds: value.list("alerts").map((share) => count(share.replace(/\s*%$/, ""))),
  auto_shutdown: value("beyond") === "refuse",
  needs_approval: value("beyond") === "approve",
  approval_workflow: value("workflow"),
});

const add = () =>
  action({
    label: "Add a budget",
    needs: "budget.write",
    tone: "primary",
    icon: "add",
    fields: [{ name: "name", label: "Name", required: true, hint: "Letters, digits and hyphens." }, ...fieldsOf(FRESH)],
    run: (value) => api("POST /v1/budgets", { budget: changed({ name: value("name") }, value) }),
  });

/**
 * @param {Api.BudgetDefinition} budget As it was shown.
 * @param {Values} value
 */
async function replace(budget, value) {
  const wanted = changed(budget, value);
  const { budgets } = await api("GET /v1/budgets", { name: budget.name });
  if (JSON.stringify(budgets[0]?.budget) !== JSON.stringify(budget)) {
    reload();
    throw new Error("somebody has changed the budget meanwhile, so nothing was saved. Cancel, look at it, and try again");
  }
  await api("POST /v1/budgets", { budget: wanted, replace: true });
}

/** @param {Api.BudgetDefinition} budget */
function edit(budget) {
  const kept = facts([
    ["Starts", time(budget.start_date, "")],
    ["Ends", time(budget.end_date, "")],
    ["Time zone", budget.time_zone],
  ]);
  return action({
    label: "Edit",
    title: `Edit the budget ${budget.name}`,
    confirm: "Save",
    needs: "budget.write",
    about: html`<p>If you change when it renews or whom it is for, it counts what the new period has cost so far. One that never renews and has no start, or is for sessions, then starts at 0. These stay as they are:</p>${kept}`,
    fields: fieldsOf(budget),
    run: (value) => replace(budget, value),
  });
}

/** @param {Api.BudgetDefinition} budget */
const remove = ({ name }) =>
  action({
    label: "Delete",
    title: `Delete the budget ${name}`,
    needs: "budget.write",
    tone: "danger",
    about: "It limits no call from then on. The charges stay.",
    run: () => api("DELETE /v1/budgets/{name}", { name }),
  });

/** @param {Api.BudgetStatus} status */
export function budgetState({ budget, state, unpriced_tool_count }) {
  const now = Date.now();
  if (budget?.end_date && budget.end_date <= now) return badge("ended", "plain");
  if (budget && budget.start_date > now) return badge("not started", "plain");
  // Free calls keep any budget within its amount.
  return badge(state, state === "WITHIN" && unpriced_tool_count ? "plain" : undefined);
}

/** A budget can have a period and no next time. @param {Api.BudgetStatus} status */
function renewal({ budget, renews_at_ms }) {
  const period = PERIODS[budget?.period.replace("BUDGET_PERIOD_", "") ?? ""];
  return html`${period}${renews_at_ms > 0 && note(`Next on ${moment(renews_at_ms)}`)}`;
}

/** Returns the accounts' names, which mark the revoked ones. A user who may not list them learns them from the charges. */
async function payerNames() {
  const known = may("principal.read") && !may("principal.list") ? [] : await accounts().catch(() => []);
  return new Map(known.map(({ value, label }) => [value, label]));
}

/**
 * @param {Budget} budget
 * @param {Map<string, string>} names
 */
function payer({ scope = "BUDGET_SCOPE_TENANT", target = "" }, names) {
  const name = names.get(target) ?? target;
  const isLinked = may("principal.read") && !name.endsWith(REVOKED);
  return html`${scopeName(scope)} ${who(isLinked ? target : name)}`;
}

/**
 * @param {Api.ListBudgetsResponse} found
 * @param {Map<string, string>} names
 */
const show = ({ budgets }, names) =>
  table(
    budgets,
    [
      ["Budget", ({ budget }) => budget && html`${text(budget.name)}${note(`Beyond it: ${BEYOND[beyond(budget)]}`)}`],
      ["For", ({ budget }) => payer(budget ?? {}, names)],
      ["Spent", budgetUse, "wide", (one) => one.spent_micros],
      ["State", budgetState],
      ["Renews", renewal, undefined, (one) => one.renews_at_ms],
      ["Actions", ({ budget }) => budget && [edit(budget), remove(budget)], "buttons"],
    ],
    "No budgets. Add one for each account that refuses calls beyond it, so that a runaway agent is stopped.",
  );

export function budgets() {
  const list = load(payerNames, (names) =>
    paged(
      (page) => api("GET /v1/budgets", page),
      (found) => show(found, names),
      { every: 15_000 },
    ),
  );
  return card("Budgets", list, add());
}
