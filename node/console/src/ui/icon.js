// The console's icons: one path each, drawn with a round stroke on a grid of 24.
import { html } from "../html.js";

const RING = "M3 12a9 9 0 1 0 18 0a9 9 0 1 0-18 0";

const PATHS = {
  add: "M12 5v14M5 12h14",
  back: "M19 12H5M11 6l-6 6l6 6",
  book: "M12 6c-2-1.5-5-2-8.5-1.5v14c3.5-.5 6.5 0 8.5 1.5c2-1.5 5-2 8.5-1.5v-14c-3.5-.5-6.5 0-8.5 1.5v14",
  chart: "M4 4v16h16M9 16v-4M13.5 16V8M18 16v-6",
  check: "M5 12.5l4.5 4.5L19 7.5",
  clipboard: "M9 3h6v4H9zM9 5H5.5v16h13V5H15M9 14l2 2l4-4.5",
  clock: `${RING}M12 7v5l3.5 2`,
  close: "M6 6l12 12M18 6L6 18",
  cluster: "M9.5 3h5v5h-5zM3 16h5v5H3zM16 16h5v5h-5zM12 8v4M5.5 16v-4h13v4",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  danger: "M8.5 3h7L21 8.5v7L15.5 21h-7L3 15.5v-7zM12 7.5V13M12 16.5v.01",
  down: "M7 10l5 5l5-5",
  edit: "M4 20l1-4.5L16.5 4L20 7.5L8.5 19zM14 6.5l3.5 3.5",
  globe: `${RING}M3 12h18M12 3c-5 5-5 13 0 18c5-5 5-13 0-18`,
  good: `${RING}M8 12.5l3 3l5-6`,
  grid: "M4 4h6.5v6.5H4zM13.5 4H20v6.5h-6.5zM4 13.5h6.5V20H4zM13.5 13.5H20V20h-6.5z",
  hidden: "M3 10c2.5 3.5 5.5 5 9 5s6.5-1.5 9-5M12 15v3.5M6.5 13.5l-2 3M17.5 13.5l2 3",
  inbox: "M3 13l3-8h12l3 8v6H3zM3 13h5l1.5 3h5l1.5-3h5",
  info: `${RING}M12 11v5.5M12 7.5v.01`,
  key: "M3 15.5a4.5 4.5 0 1 0 9 0a4.5 4.5 0 1 0-9 0M11 12l9-8M16.5 7.5l3 3",
  list: "M9 6h11M9 12h11M9 18h11M4.5 6v.01M4.5 12v.01M4.5 18v.01",
  logout: "M10 4H4.5v16H10M10 12h10M16 8l4 4l-4 4",
  money: "M3 6h18v12H3zM9.5 12a2.5 2.5 0 1 0 5 0a2.5 2.5 0 1 0-5 0M6.5 12v.01M17.5 12v.01",
  person: "M8 8a4 4 0 1 0 8 0a4 4 0 1 0-8 0M4.5 20.5c.5-3.5 3.5-5 7.5-5s7 1.5 7.5 5",
  play: "M7 4.5v15L19 12z",
  plug: "M9 3v5M15 3v5M6 8h12v3a6 6 0 0 1-12 0zM12 17v4",
  refresh: "M20 12a8 8 0 1 1-2.5-5.8L20 8.5M20 4v4.5h-4.5",
  remove: "M4 7h16M9.5 7V4h5v3M6 7l1 13h10l1-13",
  search: "M4 10.5a6.5 6.5 0 1 0 13 0a6.5 6.5 0 1 0-13 0M15.5 15.5L20 20",
  server: "M4 4h16v6.5H4zM4 13.5h16V20H4zM7.5 7.25v.01M7.5 16.75v.01",
  shield: "M12 3l7.5 3v6c0 4.5-3 7.5-7.5 9c-4.5-1.5-7.5-4.5-7.5-9V6z",
  sort: "M8 9.5l4-4l4 4M8 14.5l4 4l4-4",
  terminal: "M3 5h18v14H3zM7 9.5l3 2.5l-3 2.5M12.5 15H17",
  tool: "M3 8.5h18V20H3zM8.5 8.5v-4h7v4M3 13.5h18M9 12v3M15 12v3",
  up: "M7 14l5-5l5 5",
  warning: "M12 4l9.5 16h-19zM12 10v4.5M12 17.25v.01",
};

/** @typedef {keyof typeof PATHS} Icon */

/**
 * An icon in the colour of the text. It is decoration: words beside it must say the same.
 * @param {Icon} name
 */
export const icon = (name) => html`<svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d=${PATHS[name]} /></svg>`;
