// Closed months, and the credits and adjustments that correct a month.
import { api } from "../../api.js";
import { DAY, money } from "../../format.js";
import { html } from "../../html.js";
import { pretty } from "../../json.js";
import { action } from "../../ui/form.js";
import { card, note, save, table } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { callout } from "../../ui/panels.js";
import { exactly, micros } from "./amounts.js";
import { months, PAYERS } from "./choices.js";

const KINDS = { credit: "Credit", lower: "Adjustment that lowers the costs", raise: "Adjustment that raises the costs" };

/** @param {Api.Invoice} [invoice] */
const saveStatement = (invoice) => invoice && save(`statement-${invoice.period}.json`, [pretty(invoice.statement)]);

const closeMonth = () =>
  action({
    label: "Close a month",
    needs: "cost.close",
    tone: "primary",
    about: "Its signed statement never changes. Late usage is booked in the next open month.",
    fields: [{ name: "period", label: "Month", required: true, options: async () => (await months()).slice(1) }],
    run: async (value) => saveStatement(await api("POST /v1/cost/statements", { period: value("period") })),
  });

/** @param {Api.Invoice} invoice */
const download = ({ period }) =>
  action({
    label: "Download",
    title: `Download the statement of ${period}`,
    about: "It is signed, and can be checked offline against an export of the audit log.",
    run: async () => saveStatement((await api("GET /v1/cost/statements", { period })).invoices[0]),
  });

/** @param {Api.ListInvoicesResponse} found */
const closed = ({ invoices }) =>
  table(
    invoices.toReversed(),
    [
      ["Month", (one) => one.period],
      ["Total", (one) => money(one.total_micros, one.currency), "number"],
      ["Actions", download, "buttons"],
    ],
    "No statements. Close a month that has ended to get one.",
  );

/** @param {Values} value */
async function book(value) {
  const amount = micros(value("amount"));
  const correction = {
    category: value("kind") === "credit" ? "credit" : "adjustment",
    cost_micros: value("kind") === "raise" ? amount : -amount,
    reason: value("reason"),
    period: value("period"),
    cost_center: value("COST_CENTER"),
    project: value("PROJECT"),
    principal_id: value("PRINCIPAL"),
    tool: value("TOOL"),
  };
  const booked = await api("POST /v1/cost/corrections", { correction, idempotency_key: value("reference") });
  const what = `${exactly(booked.cost_micros, booked.currency)} in ${booked.period}`;
  if (booked.replayed)
    return callout("warning", "Nothing was booked now", `It is booked already: ${what}. For a second one, give a new reference.`);
  return callout("good", `Booked: ${what}`, booked.adjusts && `It corrects ${booked.adjusts}, whose statement stays as it is.`);
}

const correct = () =>
  action({
    label: "Credit or adjust",
    confirm: "Book",
    needs: "cost.correct",
    icon: "add",
    about: "This changes no budget. It can't be deleted, only reversed by an adjustment.",
    fields: [
      { name: "kind", label: "Kind", options: KINDS },
      { name: "amount", label: "Amount", required: true, hint: "In the tenant's currency and without a sign, such as 12.50." },
      { name: "reason", label: "Reason", required: true, hint: "Statements show it, and no erasure removes it, so name no person." },
      { name: "period", label: "Month", options: months, placeholder: "This month" },
      ...PAYERS.map((field) => ({ ...field, placeholder: "None" })),
      { name: "reference", label: "Reference", hint: "Optional, such as a ticket's number. A reference is booked once." },
    ],
    shows: true,
    run: book,
  });

/** @param {Api.UsageReport} report */
function corrections({ rows, currency }) {
  const booked = rows.filter((row) => ["credit", "adjustment"].includes(row.category));
  const list = table(
    booked.toReversed(),
    [
      ["Booked in", (row) => html`${row.time}${note(row.adjusts && `for ${row.adjusts}`)}`],
      ["Kind", (row) => row.category],
      ["Reason", (row) => row.reason, "wide"],
      ["Cost centre", (row) => row.cost_center],
      ["Amount", (row) => exactly(row.cost_micros, currency), "number", (row) => row.cost_micros],
    ],
    "No credits or adjustments in the last two years.",
  );
  return [list, booked.length > 0 && note("A row sums all of a month that have the same kind, reason and cost centre.")];
}

export function statements() {
  const group_by = ["month", "category", "adjusts", "reason", "cost_center"];
  const corrected = load(() => api("POST /v1/cost/report", { group_by, start_ms: Date.now() - 762 * DAY }), corrections);
  const invoices = load(() => api("GET /v1/cost/statements"), closed);
  return html`${card("Statements", invoices, closeMonth())}${card("Credits and adjustments", corrected, correct())}`;
}
