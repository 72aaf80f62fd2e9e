// Starts a policy from a template.
import { html } from "../../html.js";
import { action } from "../../ui/form.js";
import { titled } from "../../ui/heading.js";
import { block, note } from "../../ui/layout.js";
import { gallery } from "../../ui/panels.js";
import { searchTools } from "../../ui/tool-search.js";
import { allRoles, roleOptions, toolOptions, toolsInService } from "../access/choices.js";
import { maySimulate, simulateNew } from "./checks.js";
import { policyLink, saveNew } from "./editor.js";
import { REAL_VALUES, TEMPLATES, written } from "./templates.js";

/** @type {Record<string, Partial<Field>>} */
const INPUTS = {
  tools: { type: "picker", listedWith: "contract.list", options: async () => toolOptions(await toolsInService()) },
  names: { type: "picker", search: searchTools, listedWith: "contract.list" },
  roles: { type: "picker", listedWith: "role.list", options: async () => roleOptions(await allRoles()) },
  number: { type: "number" },
  text: {},
};

/**
 * @param {Template} template
 * @param {string} label
 * @param {string[]} [chosen] What its picker has at first.
 */
function use(template, label = "Use", chosen = undefined) {
  const { input } = template;
  const source = (/** @type {Values} */ value) => written(template, value.list("input"));
  const preview = (/** @type {Values} */ value) => {
    if (input && !value("input")) return note("It appears when the fields above are filled in.");
    try {
      return block(source(value).text);
    } catch (error) {
      return note(error instanceof Error ? error.message : String(error));
    }
  };
  /** @type {Field[]} */
  const asked = input
    ? [{ ...INPUTS[input.kind], name: "input", label: input.label, value: chosen ?? input.value, hint: input.hint, required: true }]
    : [];
  const replay = (/** @type {Values} */ value) => simulateNew(value("name"), source(value).text);
  return action({
    label,
    needs: "policy.update",
    title: template.title,
    about: html`<p>${template.about} It decides nothing until you activate it.</p>`,
    confirm: "Save the policy",
    wide: true,
    fields: [
      {
        name: "name",
        label: "Name",
        value: chosen?.length === 1 ? `${template.name}-${chosen[0]}`.slice(0, 64) : template.name,
        required: true,
      },
      ...asked,
      { name: "text", label: "Policy", type: "view", show: preview },
    ],
    also: [{ label: "Simulate", needs: maySimulate, shows: true, run: replay }],
    run: (value) => saveNew({ name: value("name"), description: template.title, ...source(value) }),
    next: (value) => policyLink(value("name")),
  });
}

/** @param {string[]} [tools] */
export const giveRealValues = (tools) => use(REAL_VALUES, tools ? "Give it the real values" : REAL_VALUES.title, tools);

export const templates = () => [
  titled("Policy templates"),
  gallery(
    TEMPLATES.map((template) => ({ title: template.title, icon: template.icon, body: note(template.about), actions: use(template) })),
  ),
];
