// Forms, filters, and actions that ask in a dialog before they run. `types.d.ts` says what a field can be.
import { html, Store, useStore } from "../html.js";
import { warned } from "../http.js";
import { may } from "../me.js";
import { go, here, param } from "../route.js";
import { editors } from "../unsaved.js";
import { useEffect, useRef, useState } from "../vendor/hooks.js";
import { Fields } from "./field.js";
import { icon } from "./icon.js";
import { note, problem } from "./layout.js";
import { reload } from "./load.js";
import { held, submitted } from "./values.js";

/**
 * @typedef {object} Button
 * @property {string} label
 * @property {Needs} [needs]
 * @property {"primary" | "danger" | "quiet"} [tone]
 * @property {Icon} [icon]
 * @property {(value: Values) => Promise<unknown>} run
 * @property {boolean} [shows] What `run` returns is a view to show; a dialog stays open for it. A `linkButton` in it leads on.
 * @property {boolean} [saves] After it, the guarded fields count as saved. By default, unless it `shows`.
 */
/**
 * @typedef {object} Asking
 * @property {string} [title]
 * @property {View} [about]
 * @property {Field[]} [fields]
 * @property {string} [confirm] The label of the dialog's button, if not `label`.
 * @property {Button[]} [also] More buttons, such as a preview. They leave the dialog open.
 * @property {boolean} [wide]
 * @property {() => Promise<Partial<Action>>} [prepare] Loads more of these properties when the dialog opens.
 * @property {(value: Values) => string} [next] The link to follow once it is done.
 * @property {Action} [back] The step before, which `proceed` sets.
 * @property {Store<Data>} [entered] What was entered in its dialog, for when the next step goes back.
 */
/** @typedef {Omit<Button, "run"> & Partial<Button> & Asking} Action */

/**
 * Keeps what was entered, and has the frame warn while a guarded field differs from what was saved.
 * @param {Field[]} fields
 * @param {{ current: () => boolean }} [isEdited] Is given the same test.
 * @param {Action} [step] A dialog's action. A later step holds what was entered in the earlier ones.
 */
function useDraft(fields, isEdited, step) {
  const [entered] = useState(() => step?.entered ?? new Store(/** @type {Data} */ ({})));
  const draft = useRef({ entered, fields, saved: /** @type {Data} */ ({}), isSaving: false }).current;
  draft.fields = fields;
  useStore(entered);
  useEffect(() => {
    const differs = (/** @type {Field} */ field) => JSON.stringify(held(field, entered.value)) !== JSON.stringify(held(field, draft.saved));
    const test = () => !draft.isSaving && (Boolean(step?.back) || draft.fields.some((field) => field.guard && differs(field)));
    if (isEdited) isEdited.current = test;
    editors.add(test);
    return () => void editors.delete(test);
  }, []);
  return draft;
}

/**
 * A form that shows its error, or else what came of it. Each button has a function of its own.
 * @param {{ fields: Field[], buttons: Button[], children?: View, isEdited?: { current: () => boolean }, step?: Action }} props
 */
export function Form({ fields, buttons, children, isEdited, step }) {
  const [outcome, setOutcome] = useState(/** @type {{ busy?: boolean, shown?: View, madeFrom?: Data }} */ ({}));
  const draft = useDraft(fields, isEdited, step);
  const area = useRef(/** @type {HTMLElement | null} */ (null));
  // In a long form, the outcome would appear below the window's edge.
  useEffect(() => {
    if (outcome.shown) area.current?.scrollIntoView({ block: "nearest" });
  }, [outcome]);
  const offered = buttons.filter((one) => may(one.needs));
  /** @param {SubmitEvent} event */
  async function submit(event) {
    event.preventDefault();
    const pressed = offered[Number(event.submitter?.dataset.index ?? 0)];
    if (outcome.busy || !pressed) return;
    const data = draft.entered.value;
    setOutcome({ busy: true });
    draft.isSaving = pressed.saves ?? !pressed.shows;
    try {
      const result = await pressed.run(await submitted(fields, data));
      if (draft.isSaving) draft.saved = data;
      setOutcome({ shown: pressed.shows && /** @type {View} */ (result), madeFrom: data });
    } catch (error) {
      setOutcome({ shown: problem(error) });
    }
    draft.isSaving = false;
  }
  const reset = (/** @type {Event} */ event) => {
    event.preventDefault();
    draft.entered.set({});
  };
  const isOutdated = Boolean(outcome.shown && outcome.madeFrom) && outcome.madeFrom !== draft.entered.value;
  const submitter = (/** @type {Button} */ one, /** @type {number} */ index) =>
    html`<button class=${one.tone} data-index=${index}>${one.icon && icon(one.icon)}${one.label}</button>`;
  return html`
    <form onSubmit=${submit} onReset=${reset} aria-busy=${outcome.busy}>
      <${Fields} fields=${fields} data=${draft.entered.value} set=${(/** @type {Data} */ data) => draft.entered.set(data)} />
      <div class="actions">${offered.map(submitter)}${children}</div>
      <div class="outcome" aria-live="polite" ref=${area}>${isOutdated && note("You have changed the form since this result.")}${outcome.shown}</div>
    </form>`;
}

/**
 * @param {Field[]} fields
 * @param {Button[]} buttons
 */
export const form = (fields, ...buttons) => html`<${Form} fields=${fields} buttons=${buttons} />`;

/**
 * A form whose values are in the address. A checkbox is "true" there, or absent.
 * @param {Field[]} fields
 */
export function filters(fields) {
  const given = fields.map((field) => ({ ...field, value: param(field.name) || field.value }));
  const run = async (/** @type {Values} */ value) => {
    const link = here(Object.fromEntries(fields.map(({ name }) => [name, value(name)])));
    if (link === location.hash) reload();
    go(link);
  };
  return html`<${Filters} values=${JSON.stringify(given.map(({ value }) => value))}>${form(given, { label: "Apply", run })}<//>`;
}

/** @param {{ values: string, children: View }} props */
function Filters({ values, children }) {
  const area = useRef(/** @type {HTMLElement | null} */ (null));
  const shown = useRef(values);
  // After "Back", the fields show the address again, and not what was typed last.
  useEffect(() => {
    if (shown.current !== values) area.current?.querySelector("form")?.reset();
    shown.current = values;
  }, [values]);
  return html`<div class="filters" role="search" ref=${area}>${children}</div>`;
}

/** The action whose dialog is open. `opened.set(action)` opens one. It stays while the page refreshes, until the address changes. */
export const opened = new Store(/** @type {Action | undefined} */ (undefined));
/** `done.set(text)` shows a short notice. */
export const done = new Store("");

/** @param {Action} asked */
function begin(asked) {
  warned.set([]);
  opened.set({ ...asked, entered: new Store({}) });
}

/** Opens the next step of the open dialog. @param {Action} step */
export const proceed = (step) => opened.set({ ...step, back: opened.value, entered: new Store({}) });

/**
 * A button for those who may. It opens a dialog.
 * @param {Action} props
 */
export const action = (props) =>
  may(props.needs) &&
  html`<button type="button" class=${props.tone} onClick=${() => begin(props)}>${props.icon && icon(props.icon)}${props.label}</button>`;
