// The types that most files of src/ use. Naming them here saves each file an import, which browsers would download.
type View = import("./src/html.js").View;
type Restrictions = import("./src/pages/restrictions.js").Restrictions;
type Icon = import("./src/ui/icon.js").Icon;
type Column<T> = import("./src/ui/table.js").Column<T>;
type Action = import("./src/ui/form.js").Action;
type Obstacle = import("./src/pages/restrictions.js").Obstacle;
type Button = import("./src/ui/form.js").Button;
type Needs = import("./src/me.js").Needs;
type Definition = import("./src/pages/servers/state.js").Definition;
type Use = import("./src/pages/servers/usage.js").Use;
type Need = import("./src/pages/servers/next.js").Need;
type Tone = import("./src/ui/layout.js").Tone;
type Params = import("./src/route.js").Params;
type Exhibit = import("./src/ui/panels.js").Exhibit;
type Roles = import("./src/pages/access/conditions.js").Roles;
type Rules = import("./src/pages/privacy/settings.js").Rules;
type Entry = import("./src/pages/privacy/settings.js").Entry;
type Settings = import("./src/pages/privacy/settings.js").Settings;
type Permission = import("./src/me.js").Action;
type Limits = import("./src/pages/access/standing.js").Limits;
type Server = Api.Server;
type Call = import("./src/pages/restrictions.js").Call;
type Block = import("./src/guide/blocks.js").Block;
type Template = import("./src/pages/policies/templates.js").Template;
type Wanted = import("./src/pages/access/granting.js").Wanted;
type Account = import("./src/pages/mine/accounts.js").Account;
type Step = import("./src/ui/panels.js").Step;
type Assignment = import("./src/pages/access/assign.js").Assignment;
type Contract = Api.EnterpriseToolContract;
type Paging = { limit: number; cursor: string };
type Edit = { currentTarget: HTMLInputElement };

type Option = { value: string; label?: string; about?: string };
/** Labels by value, or a list. */
type Options = Record<string, string> | Option[];
type Data = { [name: string]: Datum | undefined };
type Datum = string | boolean | File | string[] | Data[];

/** What a form holds. A field that `when` hides is empty. */
type Values = {
  /** A field's text. */
  (name: string): string;
  /** A checkbox. */
  on: (name: string) => boolean;
  /** A picker's choices. */
  list: (name: string) => string[];
  rows: (name: string) => Values[];
  /** The name of a chosen file. */
  fileName: (name: string) => string;
};

type Field = {
  name: string;
  label: string;
  /** With `options` and no type, it is a select. */
  type?: "text" | "search" | "password" | "date" | "number" | "url" | "area" | "file" | "checkbox" | "picker" | "rows" | "view";
  /** At first: text, a checkbox's boolean, a picker's list, or the rows as objects. */
  value?: Datum;
  /** A function is called when the field appears. */
  options?: Options | ((value: Values) => Options | Promise<Options>);
  /** The fields after whose change `options` is called again. */
  dependsOn?: string[];
  /** In place of `options`, for a picker whose list is too long to load. */
  search?: (text: string) => Promise<Options>;
  /** The permission that a picker's whole list takes. It tells those who lack it. */
  listedWith?: Permission;
  /** A picker takes one choice, which `value(name)` returns. */
  single?: boolean;
  /** A picker also takes what is typed, such as a pattern. */
  free?: boolean;
  /** A picker always shows its list. */
  open?: boolean;
  /** Of each row. Their `when` and `options` get the row's values. */
  fields?: Field[];
  /** What a row is, for the buttons "Add ITEM" and "Remove ITEM 1". */
  item?: string;
  /** What a "view" shows. It follows the typing. */
  show?: (value: Values) => View;
  /** Whether the field is there. */
  when?: (value: Values) => boolean;
  /** Warns before its edits are lost. In a dialog, all but checkboxes and selects do so by themselves. */
  guard?: boolean;
  /** What is entered comes back in every such field of its name. */
  keep?: boolean;
  hint?: View;
  placeholder?: string;
  autocomplete?: string;
  required?: boolean;
  /** Spaces around the value are part of it. */
  verbatim?: boolean;
};

/** One view of a page, at `#/PAGE/VIEW/ID`. With a label it is a tab; without, it shows one item, which `titled` names. */
type Tab = {
  label?: string;
  needs?: Needs;
  /** The tab that an item's link back leads to. */
  parent?: string;
  /** In place of the page's. */
  guide?: string;
  show: (id: string) => View;
};

type Page = {
  title: string;
  about: string;
  /** The name of the guide that the heading links to, if not the console's own. */
  guide?: string;
  views: Record<string, Tab>;
};
