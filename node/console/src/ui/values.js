// How the values of a form's fields are read.
import { decode } from "../json.js";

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
