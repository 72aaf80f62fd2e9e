//! The literals that a program binds to a statement.

use crate::marked::check_texts;

#[test]
fn a_bound_literal_has_its_placeholders_column() {
    check_texts(&[
        "import sqlite3\ncur.execute(\"INSERT INTO users (last_name, plan) VALUES (?, ?)\", (\"«PERSON Trewin»\", \"Gold\"))\n",
        "import db\ncur.executemany(\"\"\"INSERT INTO u (id, last_name, password) VALUES (%s, %s, %s)\"\"\", [\n    (1, \"«PERSON Vosper»\", \"«PASSWORD hunter22»\"),\n    (2, \"«PERSON O'Dwyer»\", pw),\n])\n",
        "await db.query('SELECT 1 FROM users WHERE last_name = $1', ['«PERSON Oldenkamp»']);\n",
        "func a() {\n\tdb.Exec(\"UPDATE users SET last_name = ? WHERE id = ?\", \"«PERSON Trewin»\", 3)\n}\n",
    ]);
}

#[test]
fn variables_and_the_arguments_of_a_message_are_no_values() {
    check_texts(&[
        "import db\ncur.execute(\"UPDATE users SET last_name = ? WHERE id = ?\", (name, 3))\n",
        "func a() {\n\tlog.Printf(\"update last_name %s\", \"Failed\")\n}\n",
    ]);
}

#[test]
fn a_columns_label_and_a_functions_parameters_are_no_values() {
    check_texts(&[
        "df.rename(columns={'last_name': 'Client'})",
        "COLS = {'full_name': 'Sales Rep'}",
        "ue=S(),Sn=(t,e,r={})=>{if(t===e)return!0;",
    ]);
}

#[test]
fn rows_have_the_columns_that_another_argument_names() {
    check_texts(&[
        "df = pd.DataFrame([['«PERSON Tjark»', '«DATE_OF_BIRTH 1981-03-04»', 'Gold']], columns=['first_name', 'dob', 'plan'])",
        "rows = [\n    (\"«PERSON Vosberg»\", 3),\n    (\"«PERSON Kamau»\", 4),\n]\ndf = pd.DataFrame(data=rows, columns=[\"last_name\", \"n\"])\n",
        "@pytest.mark.parametrize(\"last_name,plan\", [(\"«PERSON Vosberg»\", \"Gold\"), (None, \"Free\")])\ndef test_plan(last_name, plan):\n    pass\n",
        "df = pd.DataFrame([[first, last]], columns=['first_name', 'last_name'])",
    ]);
}
