// Whether the tenant masks, and with which presets.
import { api } from "../../api.js";
import { time } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { action, form } from "../../ui/form.js";
import { card, code, facts, inline, list, note } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { who } from "../../ui/names.js";
import { callout } from "../../ui/panels.js";
import { searchTools } from "../../ui/tool-search.js";
import { giveRealValues } from "../policies/gallery.js";
import { listCards } from "./entries.js";
import { EXAMPLE, exempt, previewButton, SAMPLE_FIELDS } from "./preview.js";
import { edited, loadSettings, masksAnything, saveMode, saveRules, strings, usual } from "./settings.js";

/** @type {Record<string, string>} */
const PRESETS = { gdpr: "Personal data (GDPR)", hipaa: "Personal and health data (HIPAA)", pci: "Payment cards (PCI DSS)" };

const EFFECTS = [
  "Agents get tokens in place of these values, and credentials are removed.",
  "A tool gets the value behind a token only if a policy permits it. Until then, a tool that changes things is refused a token, so a reply to a masked address fails. An administrator permits it with the policy template “Give tools the real values”.",
  "A tool that is set to withhold results still withholds a whole result that has a credential.",
];

/** @param {Rules} rules */
const presetsOf = (rules) => strings(rules.presets).map(usual);

/**
 * @param {string[]} chosen
 * @returns {Field[]}
 */
const presetFields = (chosen) =>
  Object.entries(PRESETS).map(([name, label]) => ({ name, label, type: "checkbox", value: chosen.includes(name) }));

/**
 * @param {Rules} rules
 * @param {Values} value
 */
function withPresets(rules, value) {
  const kept = strings(rules.presets).filter((name) => value.on(usual(name)) || !PRESETS[usual(name)]);
  const added = Object.keys(PRESETS).filter((name) => value.on(name) && !presetsOf(rules).includes(name));
  return edited(rules, { presets: [...kept, ...added] });
}

/** @param {Settings} settings */
function turnOn(settings) {
  const { rules, mode } = settings;
  const rulesOf = (/** @type {Values} */ value) => withPresets(rules, value);
  const chosen = masksAnything(rules) ? presetsOf(rules) : [...presetsOf(rules), "gdpr"];
  /** @type {Field[]} */
  const trial = mode.value === "OFF" ? [{ name: "shadow", label: "Only record what would be masked, for now", type: "checkbox" }] : [];
  return action({
    label: "Turn masking on",
    needs: "config.write",
    tone: "primary",
    wide: true,
    about: html`${list(EFFECTS)}<p>${giveRealValues()}</p>`,
    fields: [...presetFields(chosen), ...SAMPLE_FIELDS, ...trial],
    also: [previewButton(rulesOf)],
    run: async (value) => {
      if (!masksAnything(rulesOf(value)))
        throw new Error("this would mask nothing. Choose a preset, and remove any rule that lets all data pass");
      // The rules come first, so that no call is masked by the earlier ones.
      await saveRules(settings, rulesOf(value));
      await saveMode(settings, value.on("shadow") ? "SHADOW" : "ENFORCE");
    },
  });
}

/** @param {Settings} settings */
const turnOff = (settings) =>
  action({
    label: "Turn off",
    title: "Stop masking and recording",
    needs: "config.write",
    tone: "danger",
    about:
      "Agents get personal data in clear at once. A token or mask that an agent writes back then overwrites the real value. The rules stay.",
    run: () => saveMode(settings, "OFF"),
  });

/** @param {Settings} settings */
function status(settings) {
  const { mode, rules } = settings;
  if (mode.value === "OFF") return callout("warning", "Masking is off", "Agents get personal data in clear.", turnOn(settings));
  const both = [turnOn(settings), turnOff(settings)];
  if (mode.value === "SHADOW")
    return callout("warning", "Only recording", "Agents get personal data in clear. The inventory shows which.", both);
  if (!masksAnything(rules))
    return callout("danger", "Nothing is masked", "Calls are scanned, but no preset or rule masks anything.", both);
  const exemptions = load(
    () => api("POST /v1/privacy/preview", { sample: EXAMPLE }),
    (preview) => exempt(preview.exempt_principal_ids),
  );
  const reach = presetsOf(rules).length
    ? "The presets and rules below decide what is masked."
    : "No preset is chosen, so only what the rules below name is masked. All else passes in clear.";
  return [callout("good", "Masking is on", reach, [giveRealValues(), turnOff(settings)]), exemptions];
}

/** @param {Settings} settings */
function editPresets(settings) {
  const { rules } = settings;
  /** @type {(name: "name_tools" | "placeholder_tools", label: string, hint: string) => Field} */
  const tools = (name, label, hint) => ({
    name,
    label,
    hint,
    type: "picker",
    free: true,
    search: searchTools,
    listedWith: "contract.list",
    value: strings(rules[name]),
  });
  const rulesOf = (/** @type {Values} */ value) =>
    edited(withPresets(rules, value), { name_tools: value.list("name_tools"), placeholder_tools: value.list("placeholder_tools") });
  return action({
    label: "Edit presets",
    confirm: "Save",
    icon: "edit",
    needs: "config.write",
    wide: true,
    fields: [
      ...presetFields(presetsOf(rules)),
      tools(
        "name_tools",
        "Find names in the prose of",
        "This needs the operator's model for names. Without it, these tools' calls are refused.",
      ),
      tools("placeholder_tools", "Tools that may store masks", "Such as an agent's notes. Other tools that write are refused a mask."),
      ...SAMPLE_FIELDS,
    ],
    also: [previewButton(rulesOf)],
    run: (value) => saveRules(settings, rulesOf(value)),
  });
}

/** @param {Settings} settings */
function presets(settings) {
  const { rules, stored } = settings;
  const author = may("principal.read") && html` by ${who(stored.changed_by)}`;
  const shown = facts([
    [
      "Masked in results",
      presetsOf(rules)
        .map((name) => PRESETS[name] ?? name)
        .join(", ") || "No preset",
    ],
    ["Names are found in the prose of", inline(strings(rules.name_tools).map(code))],
    ["May store masks", inline(strings(rules.placeholder_tools).map(code))],
    ["Version", stored.version > 0 && html`${stored.version},${author} on ${time(stored.changed_at_ms)}`],
  ]);
  return card("Presets", shown, editPresets(settings));
}

/** @param {Settings} settings */
function show(settings) {
  const preview = previewButton(() => settings.rules);
  const unused = settings.mode.value !== "ENFORCE" && note("No call is masked now. The preview shows what these rules would do.");
  return html`${status(settings)}${presets(settings)}${listCards(settings)}${card("Try a sample", [unused, form(SAMPLE_FIELDS, preview)])}`;
}

export const masking = () => load(loadSettings, show);
