import { host } from "../api.js";
import { money } from "../format.js";
import { html } from "../html.js";
import { may } from "../me.js";
import { param, to } from "../route.js";
import { filters } from "../ui/form.js";
import { card, link, note, table, text } from "../ui/layout.js";
import { paged } from "../ui/load.js";
import { budgets } from "./cost/budgets.js";
import { recentMonths } from "./cost/choices.js";
import { prices } from "./cost/prices.js";
import { report } from "./cost/spend.js";
import { statements } from "./cost/statements.js";

/** @param {Api.PlatformCosts} found */
function tenantCosts({ tenants, totals }) {
  const list = table(
    tenants,
    [
      ["Tenant", (one) => (may("cost.read") ? link(to(["cost", "spend"], { tenant: one.tenant }), one.tenant) : text(one.tenant))],
      ["Cost", (one) => (one.report ? money(one.report.total_micros, one.report.currency) : text(one.unavailable)), "number"],
    ],
    "None of these tenants was charged.",
  );
  const sums = totals.map((total) => money(total.total_micros, total.currency)).join(" and ");
  const gap = tenants.some((one) => !one.report) ? ", without the tenants that have no report" : "";
  return html`${list}${sums && note(`On this page: ${sums}${gap}.`)}`;
}

const allTenants = () => html`
  ${filters([{ name: "month", label: "Month", options: async () => recentMonths("UTC"), placeholder: "This month" }])}
  ${card(
    param("month") ? `Spend in ${param("month")}` : "Spend this month",
    paged((page) => host("GET /v1/cost/tenants", { ...page, month: param("month") }), tenantCosts),
  )}`;

/** @type {Page} */
export const cost = {
  title: "Cost",
  about: "What calls cost, who pays, and where it stops.",
  guide: "cost",
  views: {
    spend: { label: "Spend", needs: "cost.read", show: report },
    prices: { label: "Prices", needs: "cost.read", show: prices },
    budgets: { label: "Budgets", needs: "budget.list", show: budgets },
    statements: { label: "Statements", needs: "cost.read", show: statements },
    tenants: { label: "All tenants", needs: "tenant.list", show: allTenants },
  },
};
