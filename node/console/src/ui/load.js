// Loads what a part of a page shows: again when the address changes, after an action, and after a lost connection.
import { html, Store, useStore } from "../html.js";
import { Problem } from "../http.js";
import { here, param, route } from "../route.js";
import { isShown } from "../session.js";
import { useEffect, useState } from "../vendor/hooks.js";
import { problem } from "./layout.js";
import { IsPartial } from "./table.js";

const RETRY_MS = 3000;
const changes = new Store(0);

export const placeholder = () => html`<div class="loading" role="status" aria-label="Loading"></div>`;

export const reload = () => changes.set(changes.value + 1);

/**
 * @template T
 * @param {{ get: () => Promise<T>, show: (data: T) => View, every: number | ((data: T) => number), address: unknown }} props
 */
function Load({ get, show, every, address }) {
  const version = useStore(changes);
  const [state, setState] = useState(/** @type {{ address?: unknown, got?: [T], error?: unknown }} */ ({}));
  useEffect(() => {
    let [timer, wanted] = [0, true];
    const run = async () => {
      const begun = performance.now();
      let pause = 0;
      try {
        const got = /** @type {[T]} */ ([await get()]);
        if (wanted) setState({ address, got });
        pause = typeof every === "function" ? every(got[0]) : every;
      } catch (error) {
        // A hidden page keeps its forms, and loads again when it is shown.
        if (!isShown.value) return;
        const passes = error instanceof Problem && error.passes;
        // What is shown stays through a lost connection, but not through a refusal.
        if (wanted) setState((old) => ({ address, error, got: passes && old.address === address ? old.got : undefined }));
        pause = passes ? RETRY_MS : 0;
      }
      // A slow answer is asked for less often, and a hidden tab asks for none.
      const later = () => {
        if (document.hidden) timer = setTimeout(later, 1000);
        else run();
      };
      if (wanted && pause) timer = setTimeout(later, Math.max(pause, 5 * (performance.now() - begun)));
    };
    run();
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  }, [address, version]);
  if (state.address !== address) return placeholder();
  // A lost connection has its banner.
  const isLost = state.got && state.error instanceof Problem && !state.error.body.status;
  return html`${state.error && !isLost && problem(state.error)}${state.got && show(state.got[0])}`;
}

/**
 * @template T
 * @param {() => Promise<T>} get
 * @param {(data: T) => View} show
 * @param {{ every?: number | ((data: T) => number), address?: unknown }} options After how many milliseconds to load again; what the data depends on.
 */
export const load = (get, show, { every = 0, address = route.value } = {}) =>
  html`<${Load} get=${get} show=${show} every=${every} address=${address} />`;

/**
 * Loads one page of a list. The cursor is in the address.
 * @template {{ next_cursor: string, keep?: Params }} T `keep` is what the next page must ask with, too.
 * @param {(page: Paging) => Promise<T>} get
 * @param {(data: T) => View} show
 * @param {{ every?: number, limit?: number }} options
 */
export function paged(get, show, { every = 0, limit = 50 } = {}) {
  const cursor = param("cursor");
  const pager = (/** @type {T} */ { next_cursor: next, keep }) =>
    (cursor || next) &&
    html`
      <nav class="pager" aria-label="Pages">
        ${cursor && html`<a class="button" href=${here({})}>First page</a>`}
        ${next && html`<a class="button" href=${here({ cursor: next, ...keep })}>Next page</a>`}
      </nav>`;
  return load(
    () => get({ limit, cursor }),
    (data) => html`<${IsPartial.Provider} value=${Boolean(cursor || data.next_cursor)}>${show(data)}<//>${pager(data)}`,
    { every },
  );
}
