// The form of a toolset. It has a field for every part of a definition, and keeps entries that no picker offers.
import { allItems, api } from "../../api.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { action } from "../../ui/form.js";
import { searchTools } from "../../ui/tool-search.js";
import { isPin } from "../tools/state.js";
import { Preview } from "./offer.js";

/** @typedef {Partial<Api.ToolsetDefinition>} Definition */

/** @type {Record<string, string>} */
export const MODES = { TOOLSET_MODE_LIST: "List every tool", TOOLSET_MODE_SEARCH: "Search for tools" };

/**
 * A one-line field would drop the line breaks.
 * @param {string[]} texts
 */
const typeFor = (texts) => (texts.some((text) => text.includes("\n")) ? "area" : "text");

/**
 * Returns a row for each tool that has a name or a description of its own.
 * @param {Definition} definition
 */
export function overridesOf(definition) {
  const names = new Map(Object.entries(definition.names ?? {}));
  const descriptions = new Map(Object.entries(definition.descriptions ?? {}));
  const all = new Set([...names.keys(), ...descriptions.keys()]);
  return [...all].sort().map((tool) => ({ tool, short: names.get(tool) ?? "", text: descriptions.get(tool) ?? "" }));
}

/**
 * Returns one column of those rows, by tool.
 * @param {Values} value
 * @param {"short" | "text"} column
 */
function byTool(value, column) {
  const filled = value.rows("overrides").filter((row) => row("tool") && row(column));
  return Object.fromEntries(filled.map((row) => [row("tool"), row(column)]));
}

/**
 * Returns the parts that decide what is offered, and under which names.
 * @param {Values} value
 * @returns {Definition}
 */
const selection = (value) => ({
  servers: value.list("servers"),
  tools: value.list("tools"),
  tags: value.list("tags"),
  exclude: value.list("exclude"),
  exclude_tags: value.list("exclude_tags"),
  strip_prefixes: value.on("strip_prefixes"),
  names: byTool(value, "short"),
});

/**
 * @param {Definition} before
 * @param {Values} value
 * @returns {Definition}
 */
function definitionOf(before, value) {
  const named = value.rows("overrides").map((row) => row("tool"));
  const twice = named.find((tool, index) => named.indexOf(tool) !== index);
  if (twice) throw new Error(`${twice} has two rows under "Names and descriptions"; remove one`);
  const mode = /** @type {Api.ToolsetMode} */ (value("mode"));
  return { ...before, ...selection(value), description: value("description"), descriptions: byTool(value, "text"), mode };
}

/**
 * @param {Definition} before
 * @returns {Field[]}
 */
function selectionFields(before) {
  const picker = /** @type {const} */ ({ type: "picker", guard: true, free: true });
  const patterns = "A name that ends in * stands for all that begin so.";
  return [
    { ...picker, name: "servers", label: "Servers", options: servers, value: before.servers, hint: "All their tools, later ones too." },
    { ...picker, name: "tools", label: "Tools", search: toolsOrTyped, value: before.tools, hint: patterns },
    { ...picker, name: "tags", label: "Tools with the tags", options: tags, value: before.tags },
    { ...picker, name: "exclude", label: "Leave out the tools", search: toolsOrTyped, value: before.exclude },
    { ...picker, name: "exclude_tags", label: "Leave out the tags", options: tags, value: before.exclude_tags },
    {
      name: "strip_prefixes",
      label: "List tools without their server's prefix",
      type: "checkbox",
      value: before.strip_prefixes,
      when: (value) => value.list("servers").length > 0,
    },
  ];
}

/**
 * @param {Definition} before
 * @returns {Field}
 */
function overridesField(before) {
  const rows = overridesOf(before);
  return {
    name: "overrides",
    label: "Names and descriptions",
    type: "rows",
    item: "name or description",
    value: rows,
    hint: "What clients see in place of a tool's own.",
    fields: [
      { name: "tool", label: "Tool", type: "picker", single: true, required: true, search: toolsOrTyped },
      { name: "short", label: "New name" },
      { name: "text", label: "New description", type: typeFor(rows.map((row) => row.text)), verbatim: true },
    ],
  };
}

/**
 * @param {Definition} before
 * @returns {Field[]}
 */
function fieldsOf(before) {
  const description = before.description ?? "";
  return [
    { name: "description", label: "Description", type: typeFor([description]), value: description, verbatim: true },
    ...selectionFields(before),
    { name: "preview", label: "Preview", type: "view", show: (value) => html`<${Preview} definition=${selection(value)} />` },
    overridesField(before),
    {
      name: "mode",
      label: "How clients find tools",
      options: MODES,
      value: before.mode,
      hint: "With search, a client gets three tools that find and call the others. That suits large toolsets.",
    },
    { name: "allow_unmatched", label: "Keep entries that match no tool yet", type: "checkbox" },
  ];
}

/**
 * The pickers and the preview read these lists.
 * @param {Permission} change
 */
const mayCompose = (change) => may(change) && may("contract.list") && may("toolset.list");

/**
 * @param {string} name
 * @param {Definition} before
 * @param {Values} value
 */
const store = (name, before, value) =>
  api("POST /v1/toolsets", { name, definition: definitionOf(before, value), allow_unmatched: value.on("allow_unmatched") });

export const create = () =>
  action({
    label: "Create a toolset",
    confirm: "Create",
    icon: "add",
    tone: "primary",
    wide: true,
    needs: () => mayCompose("toolset.create"),
    about: "A toolset has an MCP address of its own. It only narrows: a caller still needs a role that grants each tool.",
    fields: [{ name: "name", label: "Name", required: true, hint: "Letters, digits, - and _. It ends the address." }, ...fieldsOf({})],
    run: (value) => store(value("name"), {}, value),
    next: (value) => to(["tools", may("toolset.read") ? "toolset" : "toolsets", value("name")]),
  });

/** @param {Api.Toolset} toolset */
export function edit({ name, definition, of_server, revision }) {
  const before = definition ?? {};
  const update = (/** @type {Values} */ value) =>
    api("PUT /v1/toolsets/{name}", {
      name,
      definition: definitionOf(before, value),
      allow_unmatched: value.on("allow_unmatched"),
      expected_revision: revision,
    });
  return action({
    label: "Edit",
    title: `Edit ${name}`,
    confirm: "Save",
    icon: "edit",
    wide: true,
    needs: () => mayCompose(of_server ? "toolset.create" : "toolset.update"),
    about: of_server ? "Your toolset replaces the server's own, at the same address." : "Its clients get the change at once.",
    fields: fieldsOf(before),
    run: (value) => (of_server ? store(name, before, value) : update(value)),
  });
}

// What the pickers of a toolset's form offer.

const asOptions = (/** @type {string[]} */ values) => [...new Set(values)].sort().map((value) => ({ value }));

/** Returns the stored toolsets and those of servers. */
export async function allToolsets() {
  return allItems("toolsets", (page) => api("GET /v1/toolsets", page));
}

/** Every server is chosen by its own toolset, or by the one that has replaced it. */
async function servers() {
  const all = await allToolsets();
  return asOptions(all.flatMap((toolset) => toolset.definition?.servers ?? []));
}

/** Returns the tags on the catalogue's first page. The picker takes others as they are typed. */
async function tags() {
  const { contracts } = await api("GET /v1/contracts", { status: "ACTIVE", limit: 1000 });
  return asOptions(contracts.flatMap((tool) => tool.compliance_tags).filter((tag) => !isPin(tag)));
}

/** A toolset can name tools that don't exist yet, so the text comes before names that contain it. @param {string} text */
async function toolsOrTyped(text) {
  const found = await searchTools(text);
  return !text || found.some(({ value }) => value === text) ? found : [{ value: text, about: "As typed" }, ...found];
}
