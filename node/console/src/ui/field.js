// Shows a form's fields. `types.d.ts` says what a field can be.
import { sentence } from "../format.js";
import { html } from "../html.js";
import { useEffect, useId, useRef } from "../vendor/hooks.js";
import { icon } from "./icon.js";
import { problem, text } from "./layout.js";
import { useOptions } from "./options.js";
import { Picker } from "./picker.js";
import { asRows, held, kept, valuesOf } from "./values.js";

/** @typedef {{ field: Field, datum: Datum, values: Values, set: (datum: Datum) => void }} Bound */
/** @typedef {Bound & { common: { id: string } }} Control */

/** @param {Control} props */
function Select({ field, datum, values, set, common }) {
  const { all, error } = useOptions(field, values);
  const isOffered = all?.some((option) => option.value === datum);
  useEffect(() => {
    if (all && !error && datum && !isOffered) set("");
  });
  const choices = all?.map(({ value, label }) => html`<option key=${value} value=${value}>${text(label || value)}</option>`);
  const hasBlank = typeof field.options === "function" && !all?.some((option) => option.value === "");
  return html`
    <select ...${common} value=${datum} aria-busy=${!all} onChange=${(/** @type {Edit} */ event) => set(event.currentTarget.value)}>
      ${hasBlank && html`<option value="">${all ? (field.placeholder ?? "Choose…") : "Loading…"}</option>`}${choices}
    </select>
    ${Boolean(error) && problem(error)}`;
}

/** @param {Control} props */
function Input({ field: { type = "text", placeholder }, datum, set, common }) {
  if (type === "file") {
    // After "Back", the field shows its file again.
    const restore = (/** @type {HTMLInputElement | null} */ input) => {
      if (!input || input.value || !(datum instanceof File)) return;
      const chosen = new DataTransfer();
      chosen.items.add(datum);
      input.files = chosen.files;
    };
    return html`<input ...${common} type="file" ref=${restore} onChange=${(/** @type {Edit} */ event) => set(event.currentTarget.files?.[0] ?? "")} />`;
  }
  if (type === "checkbox") {
    const onChange = (/** @type {Edit} */ event) => set(event.currentTarget.checked);
    return html`<input ...${common} type="checkbox" checked=${Boolean(datum)} onChange=${onChange} />`;
  }
  const onInput = (/** @type {Edit} */ event) => set(event.currentTarget.value);
  const typed = { ...common, placeholder, value: datum, spellcheck: false, onInput };
  if (type === "area") return html`<textarea ...${typed} rows="7"></textarea>`;
  return html`<input ...${typed} type=${type} step=${type === "number" ? "any" : undefined} />`;
}

/** @param {Bound} props */
function Rows({ field: { label, item = "row", fields = [], hint }, datum, set }) {
  const rows = asRows(datum);
  const area = useRef(/** @type {HTMLElement | null} */ (null));
  // A row keeps its key through edits, and so its files and searches when an earlier row is removed.
  const keys = useRef(/** @type {symbol[]} */ ([])).current;
  while (keys.length < rows.length) keys.push(Symbol());
  const focus = (/** @type {string} */ selector) =>
    queueMicrotask(() => /** @type {HTMLElement | null | undefined} */ (area.current?.querySelector(selector))?.focus());
  const add = () => {
    set([...rows, {}]);
    focus(":scope > .row:last-of-type :is(input, select, textarea)");
  };
  const row = (/** @type {Data} */ data, /** @type {number} */ index) => {
    const remove = () => {
      keys.splice(index, 1);
      set(rows.toSpliced(index, 1));
      focus(":scope > button");
    };
    return html`
      <fieldset class="row" key=${keys[index]} aria-label="${sentence(item)} ${index + 1}">
        <${Fields} fields=${fields} data=${data} set=${(/** @type {Data} */ edited) => set(rows.with(index, edited))} />
        <button type="button" class="quiet" aria-label="Remove ${item} ${index + 1}" onClick=${remove}>${icon("remove")}</button>
      </fieldset>`;
  };
  return html`
    <fieldset class="field rows" ref=${area}>
      <legend>${text(label)}</legend>
      ${hint && html`<div class="note">${text(hint)}</div>`}
      ${rows.map(row)}
      <button type="button" onClick=${add}>${icon("add")}Add ${item}</button>
    </fieldset>`;
}

/** @param {Bound} props */
function Labelled(props) {
  const id = useId();
  const { name, label, type, options, hint, required, autocomplete = "off", show } = props.field;
  if (type === "rows") return html`<${Rows} ...${props} />`;
  if (type === "view")
    return html`<div class="field">${label && html`<div class="label">${text(label)}</div>`}${text(show?.(props.values))}</div>`;
  const common = { id, name, required, autocomplete, "aria-describedby": hint ? `${id}-hint` : undefined };
  const control = type === "picker" ? Picker : options ? Select : Input;
  return html`
    <div class="field ${type === "checkbox" ? "checkbox" : ""}">
      <label for=${id}>${text(label)}</label>
      <${control} ...${props} common=${common} />
      ${hint && html`<div class="note" id="${id}-hint">${text(hint)}</div>`}
    </div>`;
}

/** @param {{ fields: Field[], data: Data, set: (data: Data) => void }} props */
export function Fields({ fields, data, set }) {
  const values = valuesOf(fields, data);
  const latest = useRef(data);
  latest.current = data;
  const bound = (/** @type {Field} */ field) => {
    const edit = (/** @type {Datum} */ datum) => {
      // A password manager fills several fields before the next render.
      latest.current = { ...latest.current, [field.name]: datum };
      if (field.keep) kept.set(field.name, datum);
      set(latest.current);
    };
    return html`<${Labelled} key=${field.name} field=${field} datum=${held(field, data)} values=${values} set=${edit} />`;
  };
  return fields.filter((field) => field.when?.(values) ?? true).map(bound);
}
