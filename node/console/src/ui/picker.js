// Chooses from a list by searching it: the combobox of the ARIA Authoring Practices, with the choices as chips.

import { number } from "../format.js";
import { html } from "../html.js";
import { may } from "../me.js";
import { useEffect, useLayoutEffect, useRef, useState } from "../vendor/hooks.js";
import { icon } from "./icon.js";
import { note, problem, text } from "./layout.js";
import { useOptions } from "./options.js";
import { matching } from "./table.js";
import { asList } from "./values.js";

const MAX_SHOWN = 50;
const AS_TYPED = "As typed";

const labelOf = (/** @type {Option} */ option) => option.label || option.value;

/**
 * Returns where an option's label has the typed text, or -1.
 * @param {Option} option
 * @param {string} typed
 */
const position = (option, typed) => labelOf(option).toLowerCase().indexOf(typed.toLowerCase());

/**
 * Returns the options that have every typed word, an exact match first. In a search for what exists, such as tools, a part of a name
 * means that name. Elsewhere the text may be a new value that only resembles an option, so it comes first.
 * @param {Field} field
 * @param {Option[]} all
 * @param {string} typed
 */
function offered(field, all, typed) {
  const wanted = typed.toLowerCase();
  const isExact = (/** @type {Option} */ option) => wanted !== "" && (labelOf(option).toLowerCase() === wanted || option.value === typed);
  const found = field.search ? all : matching(all, typed, (option) => `${labelOf(option)} ${option.value} ${option.about ?? ""}`);
  const exact = found.filter(isExact);
  const others = found.filter((option) => !isExact(option));
  const own = field.free && typed && !exact.length ? [{ value: typed, about: AS_TYPED }] : [];
  const named = others.filter((option) => position(option, typed) >= 0).sort((a, b) => position(a, typed) - position(b, typed));
  const likely = field.search ? [...named, ...own] : [...own, ...named];
  return [...exact, ...likely, ...others.filter((option) => position(option, typed) < 0)];
}

/**
 * Returns the option that typed text means without doubt: the one that it names, or the text itself if nothing else is offered.
 * @param {Option[]} matches
 * @param {string} typed
 */
function certain([first, second], typed) {
  if (!first || !typed) return undefined;
  if (first.about === AS_TYPED) return second ? undefined : first;
  return first.value === typed || labelOf(first) === typed ? first : undefined;
}

/**
 * Runs a step before the field's form reads its values.
 * @param {{ current: HTMLInputElement | null }} input
 * @param {() => unknown} step
 */
function useBeforeSubmit(input, step) {
  // Another field's step renders this one again, and a listener that is replaced then would miss the event.
  const latest = useRef(step);
  latest.current = step;
  useLayoutEffect(() => {
    const form = input.current?.form;
    const run = () => latest.current();
    form?.addEventListener("submit", run, true);
    return () => form?.removeEventListener("submit", run, true);
  }, []);
}

/** @param {{ id: string, found: Option[], active: number, chosen: string[], label: string, pick: (option: Option) => void }} props */
function List({ id, found, active, chosen, label, pick }) {
  useEffect(() => document.getElementById(`${id}-${active}`)?.scrollIntoView({ block: "nearest" }), [active]);
  const item = (/** @type {Option} */ option, /** @type {number} */ index) => html`
    <li role="option" id="${id}-${index}" class=${index === active ? "active" : ""} aria-selected=${chosen.includes(option.value)} onClick=${() => pick(option)}>
      ${icon("check")}<div><span>${text(labelOf(option))}</span>${note(option.about ?? "")}</div>
    </li>`;
  return html`<ul role="listbox" id=${id} aria-label="Choices for ${label}" aria-multiselectable="true">${found.map(item)}</ul>`;
}

/** @param {import("./field.js").Control} props */
export function Picker({ field, datum, values, set, common }) {
  const [typed, setTyped] = useState("");
  const [moved, setMoved] = useState(/** @type {number | undefined} */ (undefined));
  const [isOpen, setOpen] = useState(false);
  const labels = useRef(/** @type {Map<string, string>} */ (new Map())).current;
  const input = useRef(/** @type {HTMLInputElement | null} */ (null));
  const { all, error } = useOptions(field, values, typed.trim());
  for (const option of all ?? []) labels.set(option.value, labelOf(option));
  // Until the options are there, a label that was typed would be taken for a value.
  const matches = all ? offered(field, all, typed.trim()) : [];
  const found = matches.slice(0, MAX_SHOWN);
  const chosen = asList(datum);
  const isShown = isOpen || Boolean(field.open);
  const isExpanded = isShown && found.length > 0;
  const list = `${common.id}-list`;
  const meant = certain(matches, typed.trim());
  // Enter must not take an option that only shares a word with the text, or has it in its description.
  const isLikely = meant || (found[0] && position(found[0], typed.trim()) >= 0);
  const active = moved ?? (isLikely ? 0 : -1);
  const isUnclear = typed.trim() !== "" && !meant;
  // Text that was typed and not picked would be dropped in silence.
  useLayoutEffect(() => input.current?.setCustomValidity(isUnclear ? "Choose from the list, or clear the search." : ""));

  const without = (/** @type {string} */ value) => chosen.filter((one) => one !== value);
  const search = (/** @type {string} */ words, /** @type {boolean} */ opens) => {
    setTyped(words);
    setMoved(undefined);
    setOpen(opens);
  };
  const pick = (/** @type {Option} */ { value }) => {
    if (field.single) set([value]);
    else set(chosen.includes(value) && !typed ? without(value) : [...without(value), value]);
    // An open list covers what follows it, such as a dialog's buttons.
    if (field.single || typed || !field.open) search("", false);
    input.current?.setCustomValidity("");
  };
  useBeforeSubmit(input, () => meant && pick(meant));
  const onKeyDown = (/** @type {KeyboardEvent} */ event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    const option = found[active];
    if (step && isOpen && isExpanded) setMoved((Math.max(active + step, -1) + found.length) % found.length);
    else if (step) setOpen(true);
    else if (event.key === "Enter" && (isOpen || typed) && option) pick(option);
    else if (event.key === "Escape" && isOpen && !field.open) search("", false);
    else return;
    event.preventDefault();
  };
  const chip = (/** @type {string} */ value) => {
    const label = labels.get(value) ?? value;
    const remove = () => {
      set(without(value));
      input.current?.focus();
    };
    return html`<li key=${value}>${text(label)}<button type="button" aria-label="Remove ${label}" onClick=${remove}>${icon("close")}</button></li>`;
  };
  const further = field.single ? "Choose another" : "Add another";
  const placeholder = chosen.length ? further : (field.placeholder ?? "Search or choose");
  let status = matches.length > MAX_SHOWN ? `${number(matches.length - MAX_SHOWN)} more: type to narrow the list.` : "";
  if (!found.length) status = all ? (field.free ? "Type a value." : "Nothing matches.") : "Loading…";
  return html`
    <div class="picker ${field.open ? "open" : ""}">
      ${chosen.length > 0 && html`<ul class="chips">${chosen.map(chip)}</ul>`}
      <div class="search">
        ${icon("search")}
        <input ...${common} ref=${input} role="combobox" required=${field.required && !chosen.length} value=${typed} spellcheck=${false}
          placeholder=${placeholder} aria-autocomplete="list" aria-expanded=${isExpanded}
          aria-controls=${isExpanded ? list : undefined} aria-activedescendant=${isOpen && found[active] ? `${list}-${active}` : undefined}
          onInput=${(/** @type {Edit} */ event) => search(event.currentTarget.value, true)}
          onKeyDown=${onKeyDown} onClick=${() => setOpen(!isOpen || typed !== "")} onFocus=${() => typed && setOpen(true)} onBlur=${() => setOpen(false)} />
      </div>
      <div class="choices" hidden=${!isShown} onMouseDown=${(/** @type {Event} */ event) => event.preventDefault()}>
        ${isExpanded && html`<${List} id=${list} found=${found} active=${isOpen ? active : -1} chosen=${chosen} label=${field.label} pick=${pick} />`}
        <div class="note" role="status">${isShown && status}</div>
      </div>
      ${!may(field.listedWith) && note(`The whole list needs the permission ${field.listedWith}.${field.free ? " You can type a name." : ""}`)}
      ${Boolean(error) && problem(error)}
    </div>`;
}
