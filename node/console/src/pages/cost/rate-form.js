// The form of one rate. It has all that a rate can have.

import { count, decimal, micros } from "./amounts.js";
import { billableTools } from "./choices.js";

/** @typedef {Omit<Api.Rate, "tool">} Terms */

const UNITS = [
  { value: "call" },
  { value: "second", about: "From dispatch until the result" },
  { value: "byte", about: "Of the arguments and the result" },
  { value: "token", about: "If the tool reports it" },
];
const CHARGED = { failed: "failed calls", refused: "refused calls", replayed: "repeats of an answered call" };

/** @param {string} text */
async function tools(text) {
  const found = await billableTools(text);
  return "every tool".includes(text.toLowerCase()) || text === "*" ? [{ value: "*", label: "Every tool" }, ...found] : found;
}

/** @type {Field} */
export const TOOLS = {
  name: "tools",
  label: "Tools",
  type: "picker",
  free: true,
  required: true,
  search: tools,
  listedWith: "contract.list",
  hint: "Names, or a prefix such as llm_*. The longest match counts.",
};

/**
 * @param {Api.RateTier[]} tiers
 * @returns {Pick<Field, "type" | "value" | "fields">}
 */
const tierRows = (tiers) => ({
  type: "rows",
  value: tiers.map((tier) => ({ above: String(tier.above), price: decimal(tier.price_micros) })),
  fields: [
    { name: "above", label: "Above so many units", required: true },
    { name: "price", label: "Price above", required: true },
  ],
});

/**
 * @param {string} currency
 * @param {Api.Rate} [rate]
 * @returns {Field[]}
 */
export const termFields = (currency, rate) => [
  { name: "price", label: "Price", required: true, value: rate && decimal(rate.price_micros), hint: `In ${currency}, such as 0.02.` },
  { name: "per", label: "For so many units", required: true, value: String(rate?.per || 1) },
  { name: "unit", label: "Unit", type: "picker", single: true, free: true, required: true, value: [rate?.unit ?? "call"], options: UNITS },
  { name: "charge", label: "Also charge", type: "picker", value: rate?.charge, options: CHARGED, placeholder: "Only calls that succeed" },
  { name: "monthly_tiers", label: "Volume discounts in a month", item: "discount", ...tierRows(rate?.monthly_tiers ?? []) },
  {
    name: "tiers",
    label: "Other prices within one call",
    item: "tier",
    ...tierRows(rate?.tiers ?? []),
    when: (value) => value("unit") !== "call" || Boolean(rate?.tiers.length),
  },
];

/** @param {Values[]} rows */
function tiersOf(rows) {
  const tiers = rows.map((row) => ({ above: count(row("above")), price_micros: micros(row("price")) }));
  return tiers.sort((left, right) => left.above - right.above);
}

/**
 * @param {Values} value
 * @returns {Terms}
 */
export const termsOf = (value) => ({
  unit: value("unit"),
  price_micros: micros(value("price")),
  per: count(value("per")),
  charge: value.list("charge"),
  tiers: tiersOf(value.rows("tiers")),
  monthly_tiers: tiersOf(value.rows("monthly_tiers")),
});
