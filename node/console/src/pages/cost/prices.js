// Rate cards. A card never changes, so each edit adds one that has all the other rates of the card in force.
import { api } from "../../api.js";
import { moment, number, time } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { here, param } from "../../route.js";
import { action } from "../../ui/form.js";
import { badge, card, link, linkButton, note, table } from "../../ui/layout.js";
import { load, reload } from "../../ui/load.js";
import { callout } from "../../ui/panels.js";
import { matchesTool } from "../../ui/tool-search.js";
import { count, decimal, exactly, micros } from "./amounts.js";
import { billableTools } from "./choices.js";

/** @typedef {{ cards: Api.RateCard[], current: number, shown?: Api.RateCard, settings: Api.CostSettings }} Prices */

// The form of one rate. It has all that a rate can have.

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
const TOOLS = {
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
const termFields = (currency, rate) => [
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
const termsOf = (value) => ({
  unit: value("unit"),
  price_micros: micros(value("price")),
  per: count(value("per")),
  charge: value.list("charge"),
  tiers: tiersOf(value.rows("tiers")),
  monthly_tiers: tiersOf(value.rows("monthly_tiers")),
});

/** @returns {Promise<Prices>} */
async function loadPrices() {
  const [{ cards, current_version: current }, settings] = await Promise.all([api("GET /v1/cost/cards"), api("GET /v1/cost/settings")]);
  const version = Number(param("version")) || current;
  const found = version ? await api("GET /v1/cost/cards", { version }) : undefined;
  return { cards, current, shown: found?.cards[0], settings };
}

/**
 * Adds a card that starts now. In place of a temporary card it is temporary too, so that those prices still end.
 * @param {Prices} prices
 * @param {Api.Rate[]} rates
 */
async function save({ current, shown, settings }, rates) {
  const { current_version } = await api("GET /v1/cost/cards");
  if (current_version !== current) {
    reload();
    throw new Error("other prices have come into force meanwhile, so nothing was saved. Cancel, look at them, and try again");
  }
  await api("POST /v1/cost/cards", { card: { rates, currency: settings.currency, ends_at_ms: shown?.ends_at_ms } });
}

/** @param {Prices} prices */
function effect({ cards, shown }) {
  const next = cards.find((one) => one.starts_at_ms > Date.now());
  const ends = shown?.ends_at_ms ? ` Like the present prices, it ends on ${moment(shown.ends_at_ms)}.` : "";
  const replaced = next ? ` Version ${next.version} replaces all prices on ${moment(next.starts_at_ms)}, and won't have this change.` : "";
  return `This holds from now on. The other prices stay, and so does what was charged.${ends}${replaced}`;
}

/** @param {Api.Rate} rate */
const toolOf = ({ tool }) => (tool === "*" ? "Every tool" : tool);

/** @param {Prices} prices */
const add = (prices) =>
  action({
    label: "Set a price",
    needs: "cost.configure",
    tone: "primary",
    icon: "add",
    about: effect(prices),
    fields: [TOOLS, ...termFields(prices.settings.currency)],
    run: async (value) => {
      const rates = prices.shown?.rates ?? [];
      const terms = termsOf(value);
      const taken = rates.find((rate) => rate.unit === terms.unit && value.list("tools").includes(rate.tool));
      if (taken) throw new Error(`"${toolOf(taken)}" has a price by ${taken.unit} already. Press Edit in its row`);
      await save(prices, [...rates, ...value.list("tools").map((tool) => ({ tool, ...terms }))]);
    },
  });

/**
 * @param {Prices} prices
 * @param {Api.Rate} rate
 */
function buttons(prices, rate) {
  const others = prices.shown?.rates.filter((one) => one !== rate) ?? [];
  const edit = action({
    label: "Edit",
    title: `Edit the price: ${toolOf(rate)}`,
    confirm: "Save",
    needs: "cost.configure",
    about: effect(prices),
    fields: termFields(prices.settings.currency, rate),
    run: async (value) => save(prices, [...others, { ...rate, ...termsOf(value) }]),
  });
  const remove = action({
    label: "Remove",
    title: `Remove the price by ${rate.unit}: ${toolOf(rate)}`,
    needs: "cost.configure",
    tone: "danger",
    about: `No budget limits a tool that is left without a price. ${effect(prices)}`,
    run: () => save(prices, others),
  });
  return [edit, remove];
}

/**
 * @param {Api.Rate} rate
 * @param {string} currency
 */
function terms({ tiers, monthly_tiers, charge }, currency) {
  const tier = (/** @type {Api.RateTier} */ one) => `${exactly(one.price_micros, currency)} above ${number(one.above)}`;
  const charged = charge.length ? [`also if ${charge.join(" or ")}`] : [];
  return [...tiers.map((one) => `${tier(one)} in a call`), ...monthly_tiers.map((one) => `${tier(one)} in a month`), ...charged].join("; ");
}

/** @param {Prices} prices */
function rates(prices) {
  const { shown, current, settings } = prices;
  const isInForce = (shown?.version ?? 0) === current;
  const rows = table(
    shown?.rates ?? [],
    [
      ["Tool", toolOf],
      ["Price", (rate) => exactly(rate.price_micros, settings.currency), "number", (rate) => rate.price_micros / (rate.per || 1)],
      ["Per", (rate) => (rate.per > 1 ? `${number(rate.per)} × ${rate.unit}` : rate.unit)],
      ["Terms", (rate) => terms(rate, settings.currency), "wide"],
      ["Actions", (rate) => isInForce && buttons(prices, rate), "buttons"],
    ],
    "No prices. A call is free unless its tool has a price of its own, and no budget limits a free call.",
  );
  if (isInForce) return card(shown ? `Prices in force: version ${current}` : "Prices", rows, [editSettings(settings), add(prices)]);
  const back = linkButton(here({ version: "" }), "Show the prices in force");
  return html`${callout("info", "These prices are not in force", undefined, back)}${card(`Prices of version ${shown?.version}`, rows)}`;
}

/** @param {Api.CostSettings} settings */
function editSettings({ currency, time_zone }) {
  const one = /** @type {const} */ ({ type: "picker", single: true, required: true });
  const options = (/** @type {string[]} */ names) => names.map((value) => ({ value }));
  const zones = () => options([...new Set(["UTC", ...Intl.supportedValuesOf("timeZone")])]);
  return action({
    label: "Currency and time zone",
    confirm: "Save",
    needs: "cost.configure",
    about:
      "The Host converts nothing: prices, budgets and charges keep their numbers, and a budget keeps its time zone. Neither can change once a month is closed.",
    fields: [
      { ...one, name: "currency", label: "Currency", value: [currency], options: () => options(Intl.supportedValuesOf("currency")) },
      { ...one, name: "zone", label: "Time zone", value: [time_zone], free: true, options: zones },
    ],
    run: async (value) => {
      // The request replaces the rules for shared costs too.
      const { shared } = await api("GET /v1/cost/settings");
      const changed = value("currency") === currency ? "" : value("currency");
      await api("POST /v1/cost/settings", { settings: { shared, currency: changed, time_zone: value("zone") } });
    },
  });
}

/** @param {Api.RateCard} upcoming */
const cancel = ({ version }) =>
  action({
    label: "Delete",
    title: `Delete version ${version}, which has not started`,
    needs: "cost.configure",
    tone: "danger",
    run: () => api("DELETE /v1/cost/cards/{version}", { version }),
  });

/** @param {Prices} prices */
function versions({ cards, current }) {
  const isUpcoming = (/** @type {Api.RateCard} */ one) => one.version !== current && one.starts_at_ms > Date.now();
  const state = (/** @type {Api.RateCard} */ one) => {
    if (one.version === current) return badge("in force", "good");
    return isUpcoming(one) ? badge("not started", "info") : note("not in force");
  };
  const rows = table(
    cards.toReversed(),
    [
      ["Version", (one) => link(here({ version: one.version }), `Version ${one.version}`)],
      ["State", state],
      ["Starts", (one) => time(one.starts_at_ms)],
      ["Ends", (one) => time(one.ends_at_ms, "with the next")],
      ["Actions", (one) => isUpcoming(one) && cancel(one), "buttons"],
    ],
    "",
  );
  return cards.length > 0 && card("Versions", rows);
}

export const prices = () => load(loadPrices, (found) => html`${rates(found)}${versions(found)}`);

// Whether a tool's calls cost something, so that a budget can refuse them.

/** The units in which every tool's calls are charged. */
const METERED = ["call", "second", "byte"];

/** Returns the rates in force, or nothing if the user may not read them. */
export async function currentRates() {
  if (!may("cost.read")) return undefined;
  const { current_version: version } = await api("GET /v1/cost/cards");
  if (!version) return [];
  const { cards } = await api("GET /v1/cost/cards", { version });
  return cards[0]?.rates;
}

/**
 * Of the rates for one unit, the longest match counts.
 * @param {Api.Rate[]} rates
 * @param {string} tool
 */
function hasPrice(rates, tool) {
  const matching = rates.filter((rate) => matchesTool([rate.tool], tool));
  const closeness = (/** @type {Api.Rate} */ rate) => (rate.tool === tool ? Number.MAX_SAFE_INTEGER : rate.tool.length);
  matching.sort((left, right) => closeness(right) - closeness(left));
  return METERED.some((unit) => Number(matching.find((rate) => rate.unit === unit)?.price_micros) > 0);
}

/**
 * Returns whether a tool is known to have a price. A budget names only the first few tools that have none.
 * @param {Api.BudgetStatus} status
 * @param {Api.Rate[] | undefined} rates
 * @param {string} tool
 */
export function isPriced({ unpriced_tools, unpriced_tool_count }, rates, tool) {
  if (unpriced_tools.includes(tool)) return false;
  return unpriced_tools.length === unpriced_tool_count || hasPrice(rates ?? [], tool);
}
