//! Maps whose key says what their entries are, and values that only name a field or a group.

use crate::marked::{check_marked, check_texts, mask};

#[test]
fn the_entries_of_a_map_have_its_type() {
    check_texts(&[
        "passwords:\n  admin: «PASSWORD Wint3r-Otter»\nsecrets:\n  db: «SECRET {a12}»\napi_keys:\n  billing: «SECRET {h32}»\n",
        "[passwords]\nada = \"«PASSWORD sunflower»\"\n",
        "[site]\nport = 80\n[secrets.eu]\ndb = «SECRET {a12}»\n",
        "secrets.db=«SECRET {a12}»\n",
        "PASSWORDS = {\"admin\": \"«PASSWORD Wint3r-Otter»\"}\n",
        "<passwords><admin>«PASSWORD Wint3r-Otter»</admin></passwords>",
    ]);
    check_marked(
        &[
            r#"{"passwords":{"user":"«PASSWORD Wint3r-Otter»","eu":{"db":"«PASSWORD Summ3r-Heron»"}}}"#,
            r#"{"phones":{"ada":"«PHONE_NUMBER 0701234567»"},"addresses":{"ada":"«LOCATION 4 Mill Lane»","country":"New Zealand"}}"#,
        ],
        mask,
    );
}

#[test]
fn a_value_in_several_languages_has_the_key_above_them() {
    let json = [
        r#"{"first_name":{"en":"«PERSON Zainab»","ar":"«PERSON زينب»"},"last_name":{"en":"«PERSON Khoury»","ar":"«PERSON خوري»"}}"#,
        r#"{"last_name":{"pt_BR":"«PERSON Tanaka»","zh-Hant-TW":"«PERSON 田中»","kana":"«PERSON タナカ»","id":"n7","verified":"today"}}"#,
        r#"{"name":{"en":"«PERSON Zainab Khoury»","fr":"«PERSON Zeinab Khouri»"},"email":"«EMAIL_ADDRESS zk@post.example»"}"#,
        r#"{"last_name":[{"lang":"en","value":"«PERSON Khoury»"},{"@language":"ar","@value":"«PERSON خوري»"}]}"#,
        r#"{"last_name":{"translations":{"en":"«PERSON Khoury»"}},"street":{"de":"«LOCATION Lindenweg 4»"}}"#,
        r#"{"last_name_en":"«PERSON Khoury»","lastNameAr":"«PERSON خوري»","last_name_kana":"«PERSON タナカ»"}"#,
        r#"{"last_name":{"en":"Last name","de":"Nachname"},"password":{"fi":"Salasana"},"name":{"en":"Blue Shirt"}}"#,
    ];
    check_marked(&json, mask);
    check_texts(&json);
    check_texts(&[
        "last_name:\n  en: «PERSON Khoury»\n  ar: «PERSON خوري»\n",
        "phone = \"\"\n[last_name]\nen = \"«PERSON Khoury»\"\n",
        "<last_name><en>«PERSON Khoury»</en></last_name>",
        "id,last_name.en,last_name (ar)\n1,«PERSON Khoury»,«PERSON خوري»\n",
    ]);
}

#[test]
fn the_settings_of_a_map_are_no_entries() {
    check_texts(&[
        "secrets:\n  db:\n    file: ./db1.txt\n  cert:\n    name: Cert2024\n    rotated: 2026-01-02T10:00:00Z\n",
        "passwords:\n  reset: Check your inbox.\n  min_length: 12\n  algorithm: argon2id\n  users:\n    broker: database\n",
        "credentials:\n  user: deploy2024user\n  region: eu-central-1\n",
    ]);
}

#[test]
fn both_sides_of_a_diff_have_a_cell_of_several_lines() {
    check_texts(&[
        "@@ -1,3 +1,3 @@\n id,address,notes\n 1,\"«LOCATION Flat 2»\n-«LOCATION 3 Quay St»\",ok\n+«LOCATION 9 Dock Rd»\",fine\n 2,«LOCATION 4 Bay View»,ok\n",
    ]);
}

#[test]
fn the_other_party_of_a_bank_statement_is_found() {
    for heading in
        ["Beguenstigter/Zahlungspflichtiger", "Zahlungsempfänger*in", "Naam tegenpartij", "Bénéficiaire"]
    {
        check_texts(&[&format!("Tag;{heading};Betrag\n01.12.26;«PERSON Gesine Rautenberg»;-20\n")]);
    }
}

#[test]
fn the_name_of_a_field_a_type_or_a_group_is_no_value() {
    check_texts(&[
        "<input name=\"last_name\" value=\"«PERSON Quill»\"><input name=\"dob\" value=\"«DATE_OF_BIRTH 1977-03-02»\"><select name=\"plan\">",
        "COLS = {\"password\": \"pwd_hash\", \"street\": \"addr_line_1\", \"zip\": \"zip5\"}\n",
        "DTYPES = {\"first_name\": \"object\", \"zip\": \"int64\", \"password\": \"varchar(255)\"}\n",
        "last_name,dob\n«PERSON Quill»,«DATE_OF_BIRTH 1970-01-02»\nBerlin office,\n«PERSON Branch»,\n",
        "[{'COUNT(phone)': 12345}]",
    ]);
}

#[test]
fn the_tables_and_constants_of_programs_are_no_secrets() {
    check_texts(&[
        "import re\ntokens = {\n    'root': [(words(('sampler1DArray', 'dmat2x2')), Keyword), (r'2r>|2r@|:noname', Name)],\n}\n",
        "import re\nBUILTINS = {\n    \"passwd:dir\",\n    \"passwd:gecos\",\n}\n",
        "import re\nLAZY = {\"AdminAPIKeys\": (\".admin_api_keys\", \"AdminAPIKeys\"), \"auth0\": \"types-auth0-python\"}\n",
        "import re\ntoken = r\"[-!#0-9a-zA-Z]+\"\ncount_tokens = url in {\"/v1/messages/count\", \"/v1/messages?beta=true\"}\n",
        "submitPassword: RESET_PASSWORD_V2_SUBMIT,\n",
        "tokens = {'root': [('2constant|2literal', 'builtin')]}",
        "8B 05 04 00 00 00",
    ]);
}

#[test]
fn secrets_are_found_as_dotnet_nests_them() {
    check_texts(&[
        "{\"Jwt\": {\"Key\": \"«SECRET ThisIsWhatSignsOurTokens»\", \"Issuer\": \"shop\"}, \"Cache\": {\"Key\": \"{a20}\"}}",
        "JwtSettings:\n  Key: «SECRET {a20}»\n",
        "PASSWORDS__ADMIN=«PASSWORD Wint3r-Otter»\nPASSWORDS__MIN_LENGTH=12\nAPP__API_KEYS__BILLING=«SECRET {h32}»\n",
    ]);
}

#[test]
fn a_secret_s_singular_key_has_random_entries() {
    check_texts(&[
        "DB_PASSWORD_ROOT=«PASSWORD Fiets2024x»\nAPI_KEY_WEATHER=«SECRET kx9Lm2qPzaa81»\n",
        "db_password:\n  staging: «PASSWORD Fiets2024x»\n  production: «PASSWORD Kaas2024x»\n",
        "DB_PASSWORD_FILE=Secrets2024.txt\npassword_encryption=scram-sha-256\nAPI_KEY_HEADER=X-Key-V2\nSORT_KEY_MAIN=Fiets2024x\n",
    ]);
    check_marked(
        &[
            r#"{"api_key":{"id":"Key20240x","live":"«SECRET kx9Lm2qPzaa81»"},"password_ro":"«PASSWORD Fiets2024x»"}"#,
        ],
        mask,
    );
}

#[test]
fn abbreviated_keys_count_and_a_secret_s_name_does_not() {
    check_texts(&[
        "SSN_NBR,ZIP_CD,geb. am\n«US_SSN 536904399»,«LOCATION 02134»,«DATE_OF_BIRTH 03.02.1981»\n",
        "auth:\n  existingSecret: pg-auth-v2\n",
    ]);
}
