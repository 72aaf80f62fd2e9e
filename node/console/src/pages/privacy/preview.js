// Tries rules on a sample, with the Host's own detector.
import { api } from "../../api.js";
import { sentence } from "../../format.js";
import { html } from "../../html.js";
import { block, code, inline, note, table } from "../../ui/layout.js";
import { who } from "../../ui/names.js";
import { callout } from "../../ui/panels.js";
import { searchTools } from "../../ui/tool-search.js";

export const EXAMPLE = "last_name,email,card_number,plan\nByron,ada@example.org,4111 1111 1111 1111,gold";

/** @type {Record<string, string>} */
export const ACTIONS = {
  tokenize: "Replace with a token",
  partial: "Show only a part",
  hash: "Replace with a hash",
  redact: "Remove the value",
  refuse: "Refuse the call",
  record: "Let it pass, and record that",
  allow: "Let it pass unrecorded",
};

/** @type {Record<string, string>} */
export const KINDS = { pii: "personal data", pci: "payment cards", phi: "health data", secret: "credentials", binary: "images and files" };

/** @type {Field[]} */
export const SAMPLE_FIELDS = [
  {
    name: "sample",
    label: "Sample",
    type: "area",
    value: EXAMPLE,
    verbatim: true,
    guard: false,
    keep: true,
    hint: "Paste what a tool returns: JSON, a table, a file or prose. The Host neither stores nor logs it.",
  },
  {
    name: "sample_tool",
    label: "Sample's tool",
    type: "picker",
    single: true,
    guard: false,
    keep: true,
    free: true,
    search: searchTools,
    listedWith: "contract.list",
    placeholder: "None",
    hint: "Without one, the rules for particular tools are left out.",
  },
  { name: "as_arguments", label: "The sample goes to the tool, as its arguments", type: "checkbox", keep: true },
];

/** The Host names no more accounts than this. */
const MAX_EXEMPT = 20;

/** @param {string[]} ids */
export const exempt = (ids) =>
  ids.length > 0 &&
  callout(
    "warning",
    "Some accounts get masked data in clear",
    html`A role or policy permits ${code("data.disclose")}, or every action, to: ${inline(ids.map((id) => who(id, true)))}${ids.length >= MAX_EXEMPT && ", and perhaps others"}.`,
  );

/** @param {Api.MaskingPreview} preview */
function show({ masked, refusal, findings, exempt_principal_ids }) {
  const found = table(
    findings,
    [
      ["Found", (one) => one.value, "wide"],
      ["Type", (one) => code(one.data_type)],
      ["The Host would", (one) => ACTIONS[one.action] ?? one.action],
    ],
    "Nothing was found in the sample.",
  );
  const result = refusal ? callout("danger", "The call would be refused", sentence(refusal)) : html`<h3>After masking</h3>${block(masked)}`;
  const limits = note("What isn't listed passes in clear. A name or postal address is found by its heading or key, and not in prose.");
  return html`${result}${exempt(exempt_principal_ids)}${found}${limits}`;
}

/**
 * The button for a form that has `SAMPLE_FIELDS`.
 * @param {(value: Values) => Rules} rulesOf
 * @returns {Button}
 */
export const previewButton = (rulesOf) => ({
  label: "Preview",
  shows: true,
  run: async (value) => {
    const rules = JSON.stringify(rulesOf(value));
    const asked = { sample: value("sample"), rules, tool: value("sample_tool"), as_arguments: value.on("as_arguments") };
    return show(await api("POST /v1/privacy/preview", asked));
  },
});
