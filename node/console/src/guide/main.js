// Shows the guide that the address names: `guide.html?name=servers`. It needs no login.
import { html } from "../html.js";
import { render } from "../vendor/preact.js";
import { blocksOf } from "./blocks.js";
import { spans } from "./spans.js";

const MISSING = "# There is no such guide\n\nBegin with [the console's](console.md).";
const UNAVAILABLE = "# The guide can't be loaded\n\nThe Host doesn't answer. Reload the page to try again.";

/** @param {string} name */
async function read(name) {
  if (!/^[a-z-]+$/.test(name)) return MISSING;
  const response = await fetch(`guides/${name}.md`);
  if (response.status === 404) return MISSING;
  return response.ok ? response.text() : UNAVAILABLE;
}

/** @param {import("./blocks.js").Table} table */
function table({ head, rows }) {
  const row = (/** @type {string[]} */ cells) =>
    html`<tr>${cells.map((cell, index) => html`<td data-label=${head[index]?.replaceAll("`", "")}><span>${spans(cell)}</span></td>`)}</tr>`;
  return html`
    <div class="scroll" tabindex="0">
      <table>
        <thead><tr>${head.map((cell) => html`<th>${spans(cell)}</th>`)}</tr></thead>
        <tbody>${rows.map(row)}</tbody>
      </table>
    </div>`;
}

/** @param {import("./blocks.js").List} list */
function list({ isNumbered, start, items }) {
  const shown = items.map((item) => html`<li>${spans(item)}</li>`);
  return isNumbered ? html`<ol start=${start}>${shown}</ol>` : html`<ul>${shown}</ul>`;
}

/** @param {Block} block */
function show(block) {
  if (block.kind === "heading") return html`<${`h${block.level}`} id=${block.id}>${spans(block.text)}<//>`;
  if (block.kind === "table") return table(block);
  if (block.kind === "list") return list(block);
  if (block.kind === "code") return html`<pre tabindex="0">${block.text}</pre>`;
  return html`<p>${spans(block.text)}</p>`;
}

/** @param {Block[]} blocks */
function page(blocks) {
  const sections = blocks.filter((block) => block.kind === "heading").filter(({ level }) => level === 2);
  return html`
    <div class="manual">
      <nav aria-label="Contents">
        <a class="brand" href="./"><img src="icon.svg" alt="" width="26" height="26" />AESP Host</a>
        <ul>${sections.map(({ id, text }) => html`<li><a href="#${id}">${spans(text)}</a></li>`)}</ul>
      </nav>
      <main>${blocks.map(show)}</main>
    </div>`;
}

const name = new URLSearchParams(location.search).get("name") ?? "console";
const markdown = await read(name).catch(() => UNAVAILABLE);
render(page(blocksOf(markdown)), document.body);
document.title = `${document.querySelector("h1")?.textContent ?? "Guide"} · AESP Host`;
// The browser looked for the heading before it was there.
document.getElementById(location.hash.slice(1))?.scrollIntoView();
