// The dialog of the action that is open.
import { html, useStore } from "../html.js";
import { go } from "../route.js";
import { editors, mayDiscard } from "../unsaved.js";
import { useEffect, useMemo, useRef, useState } from "../vendor/hooks.js";
import { done, Form, opened } from "./form.js";
import { problem, text } from "./layout.js";
import { placeholder, reload } from "./load.js";
import { namesHint } from "./names.js";

export function Dialog() {
  const asked = useStore(opened);
  // One dialog can open the next, which starts afresh.
  const key = useMemo(() => Symbol(), [asked]);
  return asked && html`<${Open} key=${key} asked=${asked} />`;
}

/**
 * Returns the action with what it prepares, or a view to show in place of its form until then.
 * @param {Action} asked
 */
function usePrepared(asked) {
  const loading = asked.prepare && placeholder();
  const [state, setState] = useState(/** @type {{ action: Action, instead?: View }} */ ({ action: asked, instead: loading }));
  useEffect(() => {
    asked.prepare?.().then(
      (more) => setState({ action: { ...asked, ...more } }),
      (error) => setState({ action: asked, instead: problem(error) }),
    );
  }, []);
  return state;
}

/** @param {Field} field */
const takesText = ({ type, options }) => (type ? type !== "checkbox" : !options);

/** @param {{ asked: Action }} props */
function Open({ asked }) {
  const { action, instead } = usePrepared(asked);
  const { label, tone, title = label, about, fields = [], also = [] } = action;
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const isEdited = useRef(() => false);
  const [result, setResult] = useState(/** @type {View} */ (undefined));
  const shown = result || instead;
  useEffect(() => void (dialog.current?.isConnected && dialog.current.showModal()), []);
  useEffect(() => {
    if (dialog.current?.contains(document.activeElement) && document.activeElement !== dialog.current) return;
    /** @type {HTMLElement | null | undefined} */ (dialog.current?.querySelector("input, select, textarea, button"))?.focus();
  }, [shown]);

  const close = () => {
    // The form goes only with the event "close", which the browser sends later.
    editors.delete(isEdited.current);
    dialog.current?.close();
  };
  const cancel = (/** @type {Event} */ event) => {
    event.preventDefault();
    if (shown || !isEdited.current() || mayDiscard()) close();
  };
  // A file field reports its own cancelled chooser with the same event.
  const onCancel = (/** @type {Event} */ event) => event.target === dialog.current && cancel(event);
  const run = async (/** @type {Values} */ value) => {
    const outcome = await action.run?.(value);
    reload();
    if (action.shows && outcome) return setResult(/** @type {View} */ (outcome));
    done.set(`Done: ${title}`);
    close();
    if (action.next) go(action.next(value));
  };
  // A link to the page behind the dialog changes no address.
  const onClick = (/** @type {{ target: Element }} */ event) => {
    if (shown && event.target.closest("a")?.href === location.href) close();
  };
  const onClose = () => opened.value === asked && opened.set(undefined);
  const guarded = fields.map((field) => ({ guard: takesText(field), ...field }));
  const buttons = [{ label: action.confirm ?? label, tone: tone === "danger" ? tone : "primary", run }, ...also];
  const back = asked.back && !result && html`<button type="button" onClick=${() => opened.set(asked.back)}>Back</button>`;
  const form = html`
    ${about && html`<div class="about">${text(about)}</div>`}
    <${Form} fields=${guarded} buttons=${buttons} isEdited=${isEdited} step=${asked}>${back}<button type="button" onClick=${cancel}>Cancel</button><//>`;
  return html`
    <dialog ref=${dialog} class=${action.wide ? "wide" : ""} aria-labelledby="dialog-title" onCancel=${onCancel} onClose=${onClose} onClick=${onClick}>
      <h2 id="dialog-title">${text(title)}</h2>
      ${namesHint()}
      ${shown ? html`<div>${shown}</div><div class="actions">${back}<button type="button" onClick=${close}>Close</button></div>` : form}
    </dialog>`;
}
