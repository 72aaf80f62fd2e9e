// What a form's fields are, and how their values are read.
import { decode } from "../json.js";

/** @typedef {{ value: string, label?: string, about?: string }} Option */
/** @typedef {Record<string, string> | Option[]} Options Labels by value, or a list. */
/** @typedef {{ [name: string]: Datum | undefined }} Data */
/** @typedef {string | boolean | File | string[] | Data[]} Datum */
/**
 * `value(name)` is a field's text, `value.on(name)` a checkbox, `value.list(name)` a picker's choices, and `value.rows(name)` has
 * such a `value` for each row. `value.fileName(name)` is the name of a chosen file. A field that `when` hides is empty.
 * @typedef {((name: string) => string) & { on: (name: string) => boolean, list: (name: string) => string[], rows: (name: string) => Values[], fileName: (name: string) => string }} Values
 */
/**
 * @typedef {object} Field
 * @property {string} name
 * @property {string} label
 * @property {"text" | "search" | "password" | "date" | "number" | "url" | "area" | "file" | "checkbox" | "picker" | "rows" | "view"} [type]
 *   With `options` and no type, it is a select.
 * @property {Datum} [value] At first: text, a checkbox's boolean, a picker's list, or the rows as objects.
 * @property {Options | ((value: Values) => Options | Promise<Options>)} [options] A function is called when the field appears.
 * @property {string[]} [dependsOn] The fields after whose change `options` is called again.
 * @property {(text: string) => Promise<Options>} [search] In place of `options`, for a picker whose list is too long to load.
 * @property {Permission} [listedWith] The permission that a picker's whole list takes. It tells those who lack it.
 * @property {boolean} [single] A picker takes one choice, which `value(name)` returns.
 * @property {boolean} [free] A picker also takes what is typed, such as a pattern.
 * @property {boolean} [open] A picker always shows its list.
 * @property {Field[]} [fields] Of each row. Their `when` and `options` get the row's values.
 * @property {string} [item] What a row is, for the buttons "Add ITEM" and "Remove ITEM 1".
 * @property {(value: Values) => View} [show] What a "view" shows. It follows the typing.
 * @property {(value: Values) => boolean} [when] Whether the field is there.
 * @property {boolean} [guard] Warns before its edits are lost. In a dialog, all but checkboxes and selects do so by themselves.
 * @property {boolean} [keep] What is entered comes back in every such field of its name.
 * @property {View} [hint]
 * @property {string} [placeholder]
 * @property {string} [autocomplete]
 * @property {boolean} [required]
 * @property {boolean} [verbatim] Spaces around the value are part of it.
 */

/**
 * @param {Options} options
 * @returns {Option[]}
 */
export const listed = (options) => (Array.isArray(options) ? options : Object.entries(options).map(([value, label]) => ({ value, label })));

/** What fields with `keep` held last, until the login or the tenant changes. @type {Map<string, Datum>} */
export const kept = new Map();

/**
 * Returns what a field holds: what was entered, or else its first value.
 * @param {Field} field
 * @param {Data} data
 * @returns {Datum}
 */
export function held({ name, type, value, options, keep }, data) {
  const given = data[name] ?? (keep ? kept.get(name) : undefined) ?? value ?? "";
  if (type === "picker" || !options || typeof options === "function") return given;
  const all = listed(options);
  return all.some((option) => option.value === given) ? given : (all[0]?.value ?? "");
}

/** @param {Datum} datum */
export const asList = (datum) => /** @type {string[]} */ ([datum].flat().filter(Boolean));

/** @param {Datum} datum */
export const asRows = (datum) => /** @type {Data[]} */ (Array.isArray(datum) ? datum : []);

/**
 * @param {Field[]} fields
 * @param {Data} data
 * @param {Map<string, string>} fileNames
 * @returns {Values}
 */
export function valuesOf(fields, data, fileNames = new Map()) {
  const find = (/** @type {string} */ name) => fields.find((field) => field.name === name && (field.when?.(values) ?? true));
  const datum = (/** @type {string} */ name) => {
    const field = find(name);
    return field ? held(field, data) : "";
  };
  const text = (/** @type {string} */ name) => {
    const given = String(datum(name) || "");
    const field = find(name);
    return field?.verbatim || field?.type === "file" ? given : given.trim();
  };
  /** @type {Values} */
  const values = Object.assign(text, {
    on: (/** @type {string} */ name) => Boolean(datum(name)),
    fileName: (/** @type {string} */ name) => fileNames.get(name) ?? "",
    list: (/** @type {string} */ name) => asList(datum(name)),
    rows: (/** @type {string} */ name) => asRows(datum(name)).map((row) => valuesOf(find(name)?.fields ?? [], row)),
  });
  return values;
}

/**
 * Returns the values with the text of each file in its place.
 * @param {Field[]} fields
 * @param {Data} data
 */
export async function submitted(fields, data) {
  const read = { ...data };
  const fileNames = new Map();
  for (const [name, datum] of Object.entries(data)) {
    if (!(datum instanceof File)) continue;
    read[name] = await decode(datum);
    fileNames.set(name, datum.name);
  }
  return valuesOf(fields, read, fileNames);
}
