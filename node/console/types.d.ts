// The types that most files of src/ use. Naming them here saves each file an import, which browsers would download.
type Field = import("./src/ui/values.js").Field;
type Values = import("./src/ui/values.js").Values;
type View = import("./src/html.js").View;
type Restrictions = import("./src/pages/restrictions.js").Restrictions;
type Page = import("./src/main.js").Page;
type Icon = import("./src/ui/icon.js").Icon;
type Column<T> = import("./src/ui/table.js").Column<T>;
type Option = import("./src/ui/values.js").Option;
type Action = import("./src/ui/form.js").Action;
type Data = import("./src/ui/values.js").Data;
type Datum = import("./src/ui/values.js").Datum;
type Obstacle = import("./src/pages/restrictions.js").Obstacle;
type Button = import("./src/ui/form.js").Button;
type Needs = import("./src/me.js").Needs;
type Contract = Api.EnterpriseToolContract;
type Paging = { limit: number; cursor: string };
type Edit = { currentTarget: HTMLInputElement };
