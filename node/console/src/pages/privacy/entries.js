// The three lists of the masking settings: rules, the allow-list, and the tenant's own types.
import { html } from "../../html.js";
import { warned } from "../../http.js";
import { action } from "../../ui/form.js";
import { badge, card, code, inline, note, table } from "../../ui/layout.js";
import { searchTools } from "../../ui/tool-search.js";
import { lastUsefulPosition, overlaps } from "./overlap.js";
import { ACTIONS, KINDS, previewButton, SAMPLE_FIELDS } from "./preview.js";
import { edited, saveRules, strings, usual } from "./settings.js";

/**
 * @typedef {object} List
 * @property {"rules" | "allow" | "types"} key
 * @property {string} title
 * @property {string} item
 * @property {string} about
 * @property {string} empty
 * @property {Entry} fresh What a new entry starts as.
 * @property {boolean} [isOrdered]
 * @property {(entry: Entry, settings: Settings) => Field[]} fields Each is named as the member that it edits.
 * @property {Column<Entry>[]} columns
 */

const DIRECTIONS = { results: "Results", arguments: "Arguments", "": "Results and arguments" };
/** @type {Partial<Field> & { label: string }} */
const TOOLS = {
  label: "Tools",
  search: searchTools,
  listedWith: "contract.list",
  placeholder: "Every tool",
  hint: "Names, or a prefix such as crm_*.",
};
const TYPED = { placeholder: "Type one, and press Enter" };

/**
 * A list of texts. A picker keeps each as it is, also one that it doesn't offer.
 * @param {Entry} entry
 * @param {string} name
 * @param {Partial<Field> & { label: string }} more
 * @returns {Field}
 */
const texts = (entry, name, more) => ({ name, type: "picker", free: true, value: strings(entry[name]), ...more });

/**
 * A select that also offers the stored value, so that it isn't replaced unseen.
 * @param {Entry} entry
 * @param {string} name
 * @param {{ label: string, options: Record<string, string> }} field
 * @returns {Field}
 */
function choice(entry, name, { label, options }) {
  const value = usual(entry[name]);
  return { name, label, value, options: { ...options, [value]: options[value] ?? value } };
}

/** @param {Settings} settings */
const typeOptions = ({ types }) => types.map(({ name, description }) => ({ value: name, about: description }));

/** @param {Settings} settings */
function labelOptions({ types }) {
  return [...new Set(types.flatMap((type) => type.labels))].map((value) => ({ value, about: KINDS[value] }));
}

/** @param {unknown[]} lists */
const codes = (...lists) => inline(lists.flatMap(strings).map(code));

/** @param {unknown[]} lists */
const codesOrAll = (...lists) => (lists.flatMap(strings).length ? codes(...lists) : "All");

/** @type {List[]} */
const LISTS = [
  {
    key: "rules",
    title: "Rules",
    item: "a rule",
    about: "The first rule that matches decides, and then the presets.",
    empty: "No rules of your own. Add one to treat some data or tools differently from the presets.",
    fresh: { direction: "results", action: "tokenize" },
    isOrdered: true,
    fields: (entry, settings) => [
      texts(entry, "types", { label: "Types of data", free: false, options: typeOptions(settings) }),
      texts(entry, "labels", { label: "Or kinds of data", free: false, options: labelOptions(settings), hint: "Without both, all text." }),
      texts(entry, "tools", TOOLS),
      choice(entry, "direction", { label: "In", options: DIRECTIONS }),
      choice(entry, "action", { label: "What to do", options: ACTIONS }),
    ],
    columns: [
      ["No.", (_, index) => index + 1],
      ["Data", (rule) => codesOrAll(rule.types, rule.labels), "wide"],
      ["Tools", (rule) => codesOrAll(rule.tools)],
      ["In", (rule) => usual(rule.direction) || "both"],
      ["The Host will", (rule) => ACTIONS[usual(rule.action)]],
    ],
  },
  {
    key: "allow",
    title: "Allow-list",
    item: "an exception",
    about: "These values are neither masked nor recorded, whatever a rule says.",
    empty: "Nothing is allowed. Add what looks personal and isn't, such as your support address.",
    fresh: {},
    fields: (entry, settings) => [
      texts(entry, "values", { label: "Values", ...TYPED, hint: "In the same letter case." }),
      texts(entry, "patterns", { label: "Patterns", ...TYPED, hint: "Regular expressions that match the whole value." }),
      texts(entry, "pointers", { label: "Places", ...TYPED, hint: "Such as /author for a column, or /books/*/author." }),
      texts(entry, "types", { label: "Only these types", free: false, options: typeOptions(settings), placeholder: "Every type" }),
      texts(entry, "tools", TOOLS),
    ],
    columns: [
      ["Allowed", (entry) => codes(entry.values, entry.patterns, entry.pointers), "wide"],
      ["Types", (entry) => codesOrAll(entry.types)],
      ["Tools", (entry) => codesOrAll(entry.tools)],
    ],
  },
  {
    key: "types",
    title: "Your own types",
    item: "a type",
    about: "Data that the Host doesn't know. A preset masks a type by its kind.",
    empty: "No types of your own. Add one if the preview misses something, such as a staff number or a column.",
    fresh: { labels: ["pii"] },
    fields: (entry, settings) => [
      { name: "name", label: "Name", required: true, value: String(entry.name ?? ""), hint: "In capitals, such as EMPLOYEE_ID." },
      texts(entry, "fields", { label: "Headings and keys", ...TYPED }),
      texts(entry, "patterns", { label: "Patterns", ...TYPED, hint: "Regular expressions, such as EMP-\\d{6}." }),
      texts(entry, "words", { label: "Words", ...TYPED }),
      texts(entry, "labels", { label: "Kinds of data", options: labelOptions(settings), placeholder: "pii" }),
    ],
    columns: [
      ["Type", (type) => code(String(type.name))],
      [
        "Found by",
        (type) => html`${codes(type.fields, type.patterns)}${note(type.words ? `Words: ${strings(type.words).length}` : "")}`,
        "wide",
      ],
      ["Kinds", (type) => codes(type.labels ?? ["pii"])],
    ],
  },
];

/**
 * @param {number} index
 * @param {number} count
 * @param {boolean} isNew
 * @returns {Field}
 */
function position(index, count, isNew) {
  const options = Array.from({ length: count }, (_, at) => ({ value: String(at), label: String(at + 1) }));
  if (isNew) options.unshift({ value: "", label: "Last, or ahead of a rule that covers it" });
  return { name: "position", label: "Position", value: isNew ? "" : String(index), options };
}

/**
 * Warns of what earlier rules take from the saved one, and of every rule that never matches.
 * @param {Entry[]} rules
 * @param {number} saved
 * @param {Settings} settings
 */
function warnOfOverlaps(rules, saved, { types }) {
  const warnings = overlaps(rules, types).flatMap(({ isDead, text }, index) => {
    if (isDead) return [`Rule ${index + 1} never matches. ${text} Press Edit to change its position, or remove it.`];
    return text && index === saved ? [`Rule ${index + 1} applies only in part. ${text}`] : [];
  });
  warned.set([...warned.value, ...warnings]);
}

/**
 * @param {Settings} settings
 * @returns {Column<Entry>}
 */
function overlapColumn({ rules, types }) {
  const found = overlaps(rules.rules ?? [], types);
  return [
    "Earlier rules",
    (_, index) => html`${found[index]?.isDead && badge("never matches", "bad")}${note(found[index]?.text ?? "")}`,
    "wide",
  ];
}

/**
 * @param {List} list
 * @param {Settings} settings
 * @param {number} index The list's length for a new entry.
 */
function edit(list, settings, index) {
  const entries = settings.rules[list.key] ?? [];
  const isNew = index === entries.length;
  const entry = entries[index] ?? list.fresh;
  const fields = list.fields(entry, settings);
  const others = entries.toSpliced(index, 1);
  const placing = list.isOrdered && others.length ? [position(index, others.length + 1, isNew)] : [];
  const placed = (/** @type {Values} */ value) => {
    const changes = Object.fromEntries(fields.map(({ name, type }) => [name, type === "picker" ? value.list(name) : value(name)]));
    const changed = edited(entry, changes);
    const proposed = list.isOrdered && isNew ? lastUsefulPosition(changed, others, settings.types) : index;
    const at = Number(value("position") || proposed);
    return { at, all: others.toSpliced(at, 0, changed) };
  };
  const rulesOf = (/** @type {Values} */ value) => ({ ...settings.rules, [list.key]: placed(value).all });
  const run = async (/** @type {Values} */ value) => {
    await saveRules(settings, rulesOf(value));
    const { at, all } = placed(value);
    if (list.isOrdered) warnOfOverlaps(all, at, settings);
  };
  const hidden = Object.keys(entry).filter((name) => !fields.some((field) => field.name === name));
  return action({
    label: isNew ? `Add ${list.item}` : "Edit",
    title: `${isNew ? "Add" : "Edit"} ${list.item}`,
    icon: isNew ? "add" : undefined,
    confirm: "Save",
    needs: "config.write",
    wide: true,
    about: `${list.about}${hidden.length ? ` These stay as they are: ${hidden.join(", ")}.` : ""}`,
    fields: [...fields, ...placing, ...SAMPLE_FIELDS],
    also: [previewButton(rulesOf)],
    run,
  });
}

/**
 * @param {List} list
 * @param {Settings} settings
 * @param {number} index
 */
function remove(list, settings, index) {
  const entries = settings.rules[list.key] ?? [];
  const columns = list.columns.filter(([heading]) => heading !== "No.");
  return action({
    label: "Remove",
    title: `Remove ${list.item}`,
    needs: "config.write",
    tone: "danger",
    about: table(entries.slice(index, index + 1), columns, ""),
    run: () => saveRules(settings, { ...settings.rules, [list.key]: entries.toSpliced(index, 1) }),
  });
}

/**
 * @param {List} list
 * @param {Settings} settings
 */
function listCard(list, settings) {
  const entries = settings.rules[list.key] ?? [];
  /** @type {Column<Entry>} */
  const buttons = ["Actions", (_, index) => [edit(list, settings, index), remove(list, settings, index)], "buttons"];
  const overlap = list.isOrdered && entries.length > 1 ? [overlapColumn(settings)] : [];
  const rows = table(entries, [...list.columns, ...overlap, buttons], list.empty, { sort: !list.isOrdered && entries.length > 1 });
  return card(list.title, html`${entries.length > 0 && note(list.about)}${rows}`, edit(list, settings, entries.length));
}

/** @param {Settings} settings */
export const listCards = (settings) => LISTS.map((list) => listCard(list, settings));
