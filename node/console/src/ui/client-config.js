// The configuration with which an MCP client reaches the Host. The Host writes it, with the code of `aesp connect`.
import { host } from "../api.js";
import { html } from "../html.js";
import { useState } from "../vendor/hooks.js";
import { copyable, copyButton } from "./copy.js";
import { Fields } from "./field.js";
import { code, guide, list } from "./layout.js";
import { load } from "./load.js";

const REMEMBERED = "client";

/** @param {{ answer: Api.GetClientConfigurationsResponse, apiKey: string }} props */
function Clients({ answer, apiKey }) {
  const [client, setClient] = useState(localStorage.getItem(REMEMBERED) ?? "");
  const all = answer.configurations;
  const chosen = all.find((one) => one.client === client) ?? all[0];
  if (!chosen) return null;
  const fields = [{ name: "client", label: "Client", options: all.map((one) => ({ value: one.client, label: one.title })) }];
  const choose = (/** @type {Data} */ data) => {
    localStorage.setItem(REMEMBERED, String(data.client));
    setClient(String(data.client));
  };
  const configuration = chosen.text.split(answer.key_placeholder).join(apiKey);
  const trust = "If your browser warned about this Host's certificate, the client must trust its authority too.";
  const other = apiKey ? "Any other client sends the key as a bearer token to:" : "Any other client needs only the address:";
  return html`
    <div class="stack">
      <${Fields} fields=${fields} data=${{ client: chosen.client }} set=${choose} />
      ${copyable(configuration, "the configuration")}
      ${list([...chosen.steps, html`${trust} ${guide("clients", "Guide to clients")}`])}
      <div>${other} ${code(answer.url)} ${copyButton(answer.url, "the address")}</div>
    </div>`;
}

/**
 * A select "Client", and that client's configuration with a button "Copy the configuration" and the steps.
 * @param {string} [toolset] A toolset or a server; without one, all tools.
 * @param {string} [apiKey] The client sends it, instead of logging its user in. It stays in the browser.
 */
export function clientConfig(toolset = "", apiKey = "") {
  const request = { toolset, with_key: Boolean(apiKey) };
  return load(
    () => host("POST /v1/rpc/SelfService/GetClientConfigurations", request),
    (answer) => html`<${Clients} answer=${answer} apiKey=${apiKey} />`,
    { address: JSON.stringify(request) },
  );
}
