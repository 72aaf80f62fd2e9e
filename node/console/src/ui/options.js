// Loads what a select or a picker offers.
import { useEffect, useState } from "../vendor/hooks.js";
import { listed } from "./values.js";

const TYPING_MS = 200;

/**
 * Returns the options, which are missing while they load, or why they can't be loaded.
 * @param {Field} field
 * @param {Values} values
 * @param {string} typed
 * @returns {{ all?: Option[], error?: unknown }}
 */
export function useOptions({ options = [], search, dependsOn = [] }, values, typed = "") {
  const [loaded, setLoaded] = useState(/** @type {ReturnType<typeof useOptions> & { asked?: string }} */ ({}));
  const isFixed = !search && typeof options !== "function";
  const asked = JSON.stringify([search && typed, dependsOn.map((name) => values(name))]);
  useEffect(() => {
    if (isFixed) return;
    let wanted = true;
    const run = async () => {
      try {
        const got = search ? await search(typed) : typeof options === "function" ? await options(values) : options;
        if (wanted) setLoaded({ asked, all: listed(got) });
      } catch (error) {
        if (wanted) setLoaded({ asked, all: [], error });
      }
    };
    const timer = setTimeout(run, loaded.asked ? TYPING_MS : 0);
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  }, [asked]);
  if (!search && typeof options !== "function") return { all: listed(options) };
  return loaded.asked === asked ? loaded : {};
}
