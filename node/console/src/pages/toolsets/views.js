// The list of toolsets, and one toolset with its offer and its clients' configuration.
import { api } from "../../api.js";
import { time } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { clientConfig } from "../../ui/client-config.js";
import { action } from "../../ui/form.js";
import { titled } from "../../ui/heading.js";
import { badge, card, columns, facts, inline, link, note, table, text } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { readRestrictions, restrictionNotice } from "../restrictions.js";
import { unservedNames } from "../servers/outage.js";
import { allToolsets, create, edit, MODES, overridesOf } from "./editor.js";
import { offered, summary, warnings } from "./offer.js";

/** @param {Api.Toolset} toolset */
function title({ name, definition }) {
  const label = may("toolset.read") ? link(to(["tools", "toolset", name]), name) : text(name);
  return html`${label}${note(definition?.description ?? "")}`;
}

/** @param {Api.Toolset} toolset */
const offers = (toolset) => html`${summary(toolset)} ${toolset.warnings.length > 0 && badge("Needs a look", "warn")}`;

/** @param {Api.Toolset[]} all */
const rows = (all) =>
  table(
    all,
    [
      ["Toolset", title, "wide", (one) => one.name],
      ["Kind", (one) => (one.of_server ? "A whole server" : "Composed")],
      ["Offers", offers, undefined, (one) => one.tools],
      ["Changed", (one) => time(one.updated_at_ms, "")],
    ],
    "No toolsets yet. A toolset gives a team a short list of tools at an address of its own.",
  );

export const toolsets = () => card("Toolsets", load(allToolsets, rows), create());

/** @param {Api.Toolset} toolset */
function remove({ name, definition, warnings }) {
  const replacesServer = definition?.servers.includes(name) || warnings.some((one) => one.startsWith(`the server ${name} `));
  return action({
    label: "Delete",
    title: `Delete ${name}`,
    icon: "remove",
    tone: "danger",
    needs: "toolset.delete",
    about: replacesServer ? "A server has the same name, and gets the address back." : "Its address stops working. The tools stay.",
    fields: replacesServer ? [{ name: "restore", label: "Give its clients the whole server", type: "checkbox", required: true }] : [],
    run: (value) => api("DELETE /v1/toolsets/{name}", { name, restore_server: value.on("restore") }),
    next: () => to(["tools", "toolsets"]),
  });
}

/** @param {Api.Toolset} toolset */
function about({ definition, of_server, updated_at_ms }) {
  if (!definition) return undefined;
  const overrides = overridesOf(definition).map(({ tool, short }) => (short ? `${tool} as ${short}` : tool));
  return facts([
    ["Description", of_server ? "Every server is a toolset by itself." : definition.description],
    ["Servers", inline(definition.servers)],
    ["Tools", inline(definition.tools)],
    ["Tags", inline(definition.tags)],
    ["Tools left out", inline(definition.exclude)],
    ["Tags left out", inline(definition.exclude_tags)],
    ["Servers' prefixes", definition.strip_prefixes && "Left off"],
    ["Renamed or described", inline(overrides)],
    ["Clients", MODES[definition.mode]],
    ["Changed", time(updated_at_ms, "")],
  ]);
}

/** @param {Api.Toolset} toolset */
function show(toolset) {
  const { name } = toolset;
  const buttons = [edit(toolset), !toolset.of_server && remove(toolset)];
  const offer = load(
    () => Promise.all([api("GET /v1/toolsets/{name}/offer", { name }), readRestrictions(), unservedNames()]),
    ([found, restrictions, unserved]) => [
      offered(found, restrictions, unserved),
      note(found.next_cursor && "It offers more than are listed here."),
      restrictionNotice(restrictions),
    ],
  );
  return html`
    ${titled(name)}
    ${warnings(toolset.warnings)}
    ${columns(card("Definition", about(toolset), buttons), card("Connect a client", clientConfig(name)))}
    ${card(`Offers ${summary(toolset)}`, offer)}`;
}

/** @param {string} name */
export const showToolset = (name) => load(() => api("GET /v1/toolsets/{name}", { name }), show);
