// The types that most files of src/ use. Naming them here saves each file an import, which browsers would download.
type Field = import("./src/ui/values.js").Field;
type Values = import("./src/ui/values.js").Values;
type View = import("./src/html.js").View;
type Restrictions = import("./src/pages/restrictions.js").Restrictions;
type Page = import("./src/main.js").Page;
type Icon = import("./src/ui/icon.js").Icon;
type Column<T> = import("./src/ui/table.js").Column<T>;
