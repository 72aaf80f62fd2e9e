// What the pickers of a toolset's form offer.

import { allItems, api } from "../../api.js";
import { searchTools } from "../../ui/tool-search.js";
import { isPin } from "../tools/tags.js";

const asOptions = (/** @type {string[]} */ values) => [...new Set(values)].sort().map((value) => ({ value }));

/** Returns the stored toolsets and those of servers. */
export async function allToolsets() {
  return allItems("toolsets", (page) => api("GET /v1/toolsets", page));
}

/** Every server is chosen by its own toolset, or by the one that has replaced it. */
export async function servers() {
  const all = await allToolsets();
  return asOptions(all.flatMap((toolset) => toolset.definition?.servers ?? []));
}

/** Returns the tags on the catalogue's first page. The picker takes others as they are typed. */
export async function tags() {
  const { contracts } = await api("GET /v1/contracts", { status: "ACTIVE", limit: 1000 });
  return asOptions(contracts.flatMap((tool) => tool.compliance_tags).filter((tag) => !isPin(tag)));
}

/** @param {string} text */
export async function toolsOrPattern(text) {
  return text.endsWith("*") ? [{ value: text, about: "Every tool whose name begins so, later ones too" }] : searchTools(text);
}
