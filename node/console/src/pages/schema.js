// Makes documentation and a form of a tool's JSON Schema. The Host validates what the form sends.
import { html } from "../html.js";
import { members, pretty, typed } from "../json.js";
import { block, list } from "../ui/layout.js";

/** @type {Record<string, string>} */
const HINTS = { string: "", integer: "A whole number.", number: "A number, with a decimal point." };

/** @param {unknown} schema */
export function parameters(schema) {
  const { properties, required } = members(schema);
  return Object.entries(members(properties)).map(([name, given]) => {
    const about = members(given);
    // Python's servers write an optional value as "this or null".
    const forms = (Array.isArray(about.anyOf) ? about.anyOf.map(members) : [about]).filter((form) => form.type !== "null");
    const types = forms.flatMap((form) => [form.type ?? "JSON"].flat()).filter((type) => type !== "null");
    const listed = forms.length === 1 ? forms[0]?.enum : undefined;
    const type = types.filter((one) => typeof one === "string").join(" or ");
    return {
      name,
      type,
      required: Array.isArray(required) && required.includes(name),
      description: typeof about.description === "string" ? about.description : "",
      choices: /** @type {unknown[] | undefined} */ (Array.isArray(listed) ? listed : type === "boolean" ? [true, false] : undefined),
    };
  });
}

/** Models read the descriptions of parameters too, so a poisoned one must not pass unseen. @param {Contract} draft */
export function parameterList(draft) {
  const lines = parameters(draft.parameters).map((one) => `Parameter ${one.name}${one.description && `: ${one.description}`}`);
  return html`${list(lines)}<details><summary>The whole schema</summary>${block(pretty(draft.parameters))}</details>`;
}

/** @typedef {ReturnType<typeof parameters>} Parameters */

/**
 * Fields are numbered, because a field named "submit" or "elements" would hide a member of its form.
 * @param {Parameters} all
 * @returns {Field[]}
 */
export const fieldsOf = (all) =>
  all.map(({ name, type, required, description, choices }, index) => ({
    name: `argument${index}`,
    label: name,
    required,
    verbatim: true,
    type: ["string", "number", "integer"].includes(type) ? "text" : "area",
    hint: [choices ? "" : (HINTS[type] ?? `As JSON: ${type}.`), required ? "" : "Optional.", description].filter(Boolean).join(" "),
    options:
      choices &&
      Object.fromEntries([["", ""], ...choices.map((one) => [JSON.stringify(one), typeof one === "string" ? one : JSON.stringify(one)])]),
  }));

/**
 * @param {Parameters} all
 * @param {Values} value
 */
export function argumentsOf(all, value) {
  const given = all.map((one, index) => ({ ...one, text: value(`argument${index}`) })).filter((one) => one.text !== "");
  return Object.fromEntries(given.map(({ name, type, choices, text }) => [name, type === "string" && !choices ? text : typed(text, name)]));
}

/**
 * Returns the text of a result that is only text, and any other as JSON.
 * @param {unknown} result
 */
export function resultText(result) {
  const { content, ...rest } = members(result);
  const parts = Array.isArray(content) ? content.map(members) : [];
  const isText = parts.length > 0 && !Object.keys(rest).length && parts.every((part) => part.type === "text");
  return isText ? parts.map((part) => part.text).join("\n") : pretty(result);
}
