//! The literals that source code falls back on.

use crate::marked::{check_marked, check_texts, mask};

#[test]
fn a_default_is_a_value_also_in_brackets() {
    check_texts(&[
        "import os\nDB_PASSWORD = (\n    os.getenv(\"X\")\n    or \"«PASSWORD Kx92mmQp!z»\"\n)\n",
        "import os\nDB_PASSWORD = (\n    read(\"X\")\n    if is_live\n    else \"«PASSWORD Kx92mmQp!z»\"\n)\n",
        "const password = (\n  process.env.X ??\n  '«PASSWORD Kx92mmQp!z»'\n);\n",
        "import os\nDB_PASSWORD = (\n    read(\"X\")\n    if stage == \"live2\"\n    else None\n)\n",
    ]);
}

#[test]
fn a_field_or_an_option_has_its_default_by_position() {
    check_texts(&[
        "class Settings(BaseSettings):\n    db_password: str = Field(\"«PASSWORD Kx92mmQp!z»\", alias=\"PG\")\n",
        "class Settings(BaseSettings):\n    db_password: str = Field(..., description=\"Of the database\")\n",
        "func main() {\n\tp := flag.String(\"password\", \"«PASSWORD hunter2x»\", \"of the database\")\n}\n",
        "func main() {\n\tflag.StringVar(&p, \"db-password\", \"«PASSWORD hunter2x»\", \"of the database\")\n}\n",
        "func main() {\n\tcmd.Flags().StringVarP(&p, \"password\", \"p\", \"«PASSWORD hunter2x»\", \"help\")\n}\n",
        "func main() {\n\tpassword := cmd.Flags().StringP(\"password\", \"p\", \"\", \"of the database\")\n}\n",
        "func main() {\n\tpassword := aws.String(\"«PASSWORD hunter2x»\")\n}\n",
    ]);
}

#[test]
fn the_path_of_a_secret_is_none() {
    check_texts(&["password = \"/parameters/prod/db_password\"\n", "password = \"«PASSWORD /k9x/Qm2p»\"\n"]);
}

#[test]
fn a_card_has_its_holders_name() {
    check_marked(
        &[r#"{"id":"card_1","object":"card","brand":"Visa","name":"«PERSON Marit Oldenkamp»"}"#],
        mask,
    );
}

#[test]
fn a_selected_literal_has_its_alias_for_a_key() {
    check_texts(&[
        "SELECT 1 AS id, '«PERSON Marit»' AS first_name, '«PERSON O''Neil»' as \"last_name\", 'gold' AS plan;\n",
        "SELECT 'gold'::text AS plan, '«PERSON Marit»'::text AS first_name\nFROM dual;\n",
        "select\n    1 as id,\n    '«PERSON Marit»' as first_name,\n    '«PERSON Oldenkamp»' as last_name\nfrom dual\n",
        "SELECT coalesce(a, 'none') AS last_name, a || ' ' AS first_name, 'last_name' AS field FROM t;\n",
    ]);
}

#[test]
fn a_login_is_masked_beside_a_displayed_name() {
    check_texts(&[
        "DisplayName : «PERSON Marit Oldenkamp»\nSamAccountName : «PERSON moldenkamp»\nOfficePhone : «PHONE_NUMBER 5550132»\n",
    ]);
}

#[test]
fn rubys_block_is_a_default_and_a_list_of_options_is_no_password() {
    check_texts(&[
        "require 'net/smtp'\nlogin(user, ENV.fetch(\"SMTP_PASSWORD\") { \"«PASSWORD Tulp4413xq»\" })\n",
        "ENV.fetch(\"SMTP_PASSWORD\") { \"«PASSWORD Tulp4413xq»\" }\n",
        "adapters.add(\"password\", [\"min\", \"nonalphamin\", \"regex\"], f);\n",
        "builder.add(\"lastName\", \"textarea\");\n",
    ]);
}

#[test]
fn an_update_may_set_several_columns_at_once() {
    check_texts(&[
        "UPDATE c SET (first_name, last_name) = ('«PERSON Jan»', '«PERSON Trewin»') WHERE id = 3;\n",
        "UPDATE c SET (last_name, dob) = ('«PERSON Trewin»','«DATE_OF_BIRTH 1981-03-14»')",
    ]);
}

#[test]
fn words_in_capitals_are_a_password_in_an_env_file() {
    check_texts(&[
        "SMTP_PASSWORD=«PASSWORD ACME_PROD_PW»\nexport DB_PASSWORD=«PASSWORD MY_SUPER_SECRET_PW»\n",
        "[pypi]\npassword = «PASSWORD A_SUPER_SECRET_PASSWORD»\n",
        "API_KEY=YOUR_API_KEY\nAPI_TOKEN=REPLACE_WITH_TOKEN\nSECRET_KEY=APP_SECRET_KEY\n",
    ]);
}

#[test]
fn words_with_a_sign_are_a_password_under_a_variable() {
    check_texts(&["WIFI_PASS=«PASSWORD blue_whale»\nFIRST_PASS=skip_checks\n"]);
}
