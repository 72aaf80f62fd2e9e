// Fields, filters, and actions that ask in a dialog before they run.
import { html, Store, useStore } from "../html.js";
import { decode } from "../json.js";
import { may } from "../me.js";
import { go, here, param } from "../route.js";
import { useEffect, useId, useRef, useState } from "../vendor/hooks.js";
import { problem, text } from "./layout.js";
import { reload } from "./load.js";

/** @typedef {import("../html.js").View} View */
/** @typedef {(name: string) => string} Values */
/**
 * @typedef {object} Field
 * @property {string} name
 * @property {string} label
 * @property {"text" | "search" | "password" | "month" | "area" | "file"} [type]
 * @property {Record<string, string>} [options] Labels by value.
 * @property {string} [value]
 * @property {string} [hint]
 * @property {string} [autocomplete]
 * @property {boolean} [required]
 * @property {boolean} [verbatim] Spaces around the value are part of it.
 */
/**
 * @typedef {object} Action
 * @property {string} label
 * @property {import("../me.js").Action} [needs]
 * @property {"primary" | "danger"} [tone]
 * @property {string} [title]
 * @property {View} [about]
 * @property {Field[]} [fields]
 * @property {(value: Values) => Promise<unknown>} run
 * @property {boolean} [shows] What `run` returns is a view, and the dialog stays open to show it.
 */

/** @param {Field} props */
function Input({ name, label, type = "text", options, value = "", hint, autocomplete = "off", required }) {
  const id = useId();
  const common = { id, name, required, autocomplete, "aria-describedby": hint && `${id}-hint` };
  const choices = Object.entries(options ?? {}).map(
    ([key, shown]) => html`<option value=${key} defaultSelected=${key === value}>${text(shown)}</option>`,
  );
  let control = html`<input ...${common} type=${type} defaultValue=${value} spellcheck=${false} />`;
  if (type === "area") control = html`<textarea ...${common} defaultValue=${value} rows="7" spellcheck=${false}></textarea>`;
  if (options) control = html`<select ...${common}>${choices}</select>`;
  return html`<div class="field"><label for=${id}>${text(label)}</label>${control}${hint && html`<div class="note" id="${id}-hint">${text(hint)}</div>`}</div>`;
}

/**
 * A form that shows its error, or else what came of it. Each button has a function of its own.
 * @param {{ fields: Field[], buttons: Array<Omit<Action, "fields">>, children?: View }} props
 */
export function Form({ fields, buttons, children }) {
  const [outcome, setOutcome] = useState(/** @type {{ busy?: boolean, shown?: View }} */ ({}));
  const offered = buttons.filter((one) => may(one.needs));
  /** @param {SubmitEvent & { currentTarget: HTMLFormElement }} event */
  async function submit(event) {
    event.preventDefault();
    const [data, pressed] = [new FormData(event.currentTarget), offered[Number(event.submitter?.dataset.index ?? 0)]];
    if (outcome.busy || !pressed) return;
    setOutcome({ busy: true });
    try {
      const values = new Map();
      for (const { name, verbatim } of fields) {
        const given = data.get(name) ?? "";
        values.set(name, typeof given !== "string" ? await decode(given) : verbatim ? given : given.trim());
      }
      const result = await pressed.run((name) => values.get(name) ?? "");
      setOutcome({ shown: pressed.shows && /** @type {View} */ (result) });
    } catch (error) {
      setOutcome({ shown: problem(error) });
    }
  }
  return html`
    <form onSubmit=${submit} aria-busy=${outcome.busy}>
      ${fields.map((field) => html`<${Input} key=${field.name} ...${field} />`)}
      <div class="actions">${offered.map((one, index) => html`<button class=${one.tone} data-index=${index}>${one.label}</button>`)}${children}</div>
      <div class="outcome" aria-live="polite">${outcome.shown}</div>
    </form>`;
}

/**
 * @param {Field[]} fields
 * @param {Array<Omit<Action, "fields">>} buttons
 */
export const form = (fields, ...buttons) => html`<${Form} fields=${fields} buttons=${buttons} />`;

/**
 * A form whose values are in the address.
 * @param {Field[]} fields
 */
export function filters(fields) {
  const given = fields.map((field) => ({ ...field, value: param(field.name) || field.value }));
  const run = async (/** @type {Values} */ value) => {
    const [before, link] = [location.hash, here(Object.fromEntries(fields.map(({ name }) => [name, value(name)])))];
    if (link === before) reload();
    go(link);
  };
  return html`<${Filters} values=${JSON.stringify(given)}>${form(given, { label: "Apply", run })}<//>`;
}

/** @param {{ values: string, children: View }} props */
function Filters({ values, children }) {
  const area = useRef(/** @type {HTMLElement | null} */ (null));
  // After "Back", the fields show the address again, and not what was typed last.
  useEffect(() => area.current?.querySelector("form")?.reset(), [values]);
  return html`<div class="filters" role="search" ref=${area}>${children}</div>`;
}

/** @type {Store<Action | undefined>} */
export const opened = new Store(/** @type {Action | undefined} */ (undefined));
export const done = new Store("");

/**
 * A button for those who may. It opens a dialog.
 * @param {Action} props
 */
export const action = (props) =>
  may(props.needs) && html`<button type="button" class=${props.tone} onClick=${() => opened.set(props)}>${props.label}</button>`;

export function Dialog() {
  const props = useStore(opened);
  return props && html`<${Open} ...${props} />`;
}

/** @param {Action} props */
function Open({ label, tone, title = label, about, fields = [], run, shows }) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const [result, setResult] = useState(/** @type {View} */ (undefined));
  useEffect(() => dialog.current?.showModal(), []);
  useEffect(() => void (result && dialog.current?.querySelector("button")?.focus()), [result]);
  const close = (/** @type {string} */ name) => html`<button type="button" onClick=${() => dialog.current?.close()}>${name}</button>`;
  const confirm = async (/** @type {Values} */ value) => {
    const outcome = await run(value);
    reload();
    if (shows) return setResult(/** @type {View} */ (outcome));
    done.set(`Done: ${title}`);
    dialog.current?.close();
  };
  const buttons = [{ label, tone: tone ?? "primary", run: confirm }];
  return html`
    <dialog ref=${dialog} aria-labelledby="dialog-title" onClose=${() => opened.set(undefined)}>
      <h2 id="dialog-title">${text(title)}</h2>
      ${
        result
          ? html`${result}<div class="actions">${close("Close")}</div>`
          : html`${about && html`<div class="about">${text(about)}</div>`}<${Form} fields=${fields} buttons=${buttons}>${close("Cancel")}<//>`
      }
    </dialog>`;
}
