//! Validation messages and versions under the key of a field.

use serde_json::json;

use crate::marked::{check_marked, check_texts, mask};

#[test]
fn a_validation_message_is_no_value() {
    let messages = [
        "can't be blank",
        "is invalid",
        "has already been taken",
        "is too long (maximum is 50 characters)",
        "This field is required.",
        "This field may not be blank.",
        "Ensure this field has no more than 30 characters.",
        "The last name field is required.",
        "must not be blank",
        "size must be between 2 and 30",
        "Field required",
        "Input should be a valid string",
        "String must contain at least 1 character(s)",
    ];
    let mut documents = Vec::new();
    for key in ["last_name", "fullName", "street", "phone", "dob", "password"] {
        for message in messages {
            let errors = json!({ "errors": { key: [message] }, "title": message });
            documents.push(json!(errors.to_string()).to_string());
            documents.push(errors.to_string());
            documents.push(json!({ key: message }).to_string());
        }
    }
    check_marked(&documents.iter().map(String::as_str).collect::<Vec<_>>(), mask);
    check_texts(&["errors:\n  last_name:\n    - is invalid\n", "{'last_name': ['This field is required.']}"]);
}

#[test]
fn a_value_among_errors_is_one() {
    check_marked(
        &[
            r#"{"errors":{"last_name":["«PERSON Oldenkamp»"],"full_name":["«PERSON May Blank»","«PERSON Can Too»"]}}"#,
            r#"{"errors":{"last_name":["«PERSON Oldenkamp is invalid»"],"full_name":"«PERSON may long»"}}"#,
            r#"{"errors":{"phone":["«PHONE_NUMBER 4155550132» is invalid"],"cvv":"«CARD_SECURITY_CODE 123» is invalid"}}"#,
            r#"{"DB_PASSWORD":"«PASSWORD this is not it»","ROOT_PASSWORD":"«PASSWORD this is too short»"}"#,
        ],
        mask,
    );
}

#[test]
fn a_version_is_no_value() {
    let versions = [
        "^0.7.0",
        "~1.10.0",
        "0.3.5",
        "8.13.0",
        "v12.4.0",
        "^12.0",
        "^10.0 || ^11.0",
        ">=0.4.1 <1.0.0",
        "~> 0.6.0",
        "1.0.0-beta.2",
    ];
    let mut documents = Vec::new();
    for key in
        ["passport", "passport-local", "laravel/passport", "phonenumber", "phone", "iban", "birthday", "zip"]
    {
        for version in versions {
            let manifest = json!({ "dependencies": { key: version } });
            documents.push(json!(format!("{manifest:#}")).to_string());
            documents.push(manifest.to_string());
        }
    }
    check_marked(&documents.iter().map(String::as_str).collect::<Vec<_>>(), mask);
    check_texts(&[
        "[dependencies]\nphonenumber = \"0.3.5\"\nserde = \"1\"\n",
        "[dependencies]\nphonenumber = { version = \"0.3.5\" }\n",
        "phonenumbers==8.13.27\nphonenumbers>=8.13.27\n",
        "dependencies:\n  passport: ^0.7.0\n  phone: 3.1.42\n",
        "passport@^0.7.0:\n  version \"0.7.0\"\n",
        "Bump passport from 0.6.0 to 0.7.0",
    ]);
}

#[test]
fn dotted_dates_and_numbers_are_no_versions() {
    check_marked(
        &[
            r#"{"dob":"«DATE_OF_BIRTH 2.1.81»","birthday":"«DATE_OF_BIRTH 12.5.»","born":"«DATE_OF_BIRTH 1981.1.2»"}"#,
            r#"{"dob":"«DATE_OF_BIRTH 02.01.1981»","birthday":"«DATE_OF_BIRTH 5.12»"}"#,
            r#"{"phone":"«PHONE_NUMBER 415.555.0132»","home_phone":"«PHONE_NUMBER 06.39.98.12.34»"}"#,
            r#"{"phone":"«PHONE_NUMBER 39.98.12»","home_phone":"«PHONE_NUMBER 6.39 98.12»"}"#,
            r#"{"passport":"«PASSPORT_NUMBER 12.345.678»","address":{"apartment":"«LOCATION 3.12»"}}"#,
        ],
        mask,
    );
}

#[test]
fn a_word_for_a_treatment_is_a_value_only_among_values() {
    check_texts(&[
        "last_name: hash\npassword: drop\nemail: mask\n",
        "id,last_name,password\n1,«PERSON Trew»,«PASSWORD Xk29fjq7z!»\n2,«PERSON mask»,«PASSWORD encrypt»\n",
        "last_name: «PERSON hash»\nemail: «EMAIL_ADDRESS ann@example.org»\n",
        "DB_PASSWORD=«PASSWORD encrypt»\n",
    ]);
}

#[test]
fn an_input_mask_in_code_is_no_value() {
    check_texts(&[
        "const masks = { phone: '(999) 999-9999', ssn: '999-99-9999', zip: '99999', dob: '99/99/9999' };",
        "const sample = { phone: '«PHONE_NUMBER (999) 999-9991»' };",
    ]);
}

#[test]
fn a_dollar_for_a_letter_begins_no_variable() {
    check_marked(&[r#"{"password":"«PASSWORD $ecretPass»"}"#, r#"{"password":"$dbPass"}"#], mask);
}

#[test]
fn a_selector_and_a_mode_are_no_passwords() {
    check_texts(&[
        "const page = { password: '[data-test=pw]', apiKey: 'input[name=key]' };",
        "user:\n  update_password: on_create\n  password: «PASSWORD on_create»\n",
    ]);
}

#[test]
fn an_algorithm_and_a_widget_are_no_values() {
    check_texts(&[
        "columns:\n  password: sha256\n  ssn: sha256\n",
        r#"widgets = {"password": "PasswordInput", "last_name": "TextInput"}"#,
        "const ids = { password: 'signup-password-input' };",
    ]);
}

#[test]
fn a_columns_type_a_selector_and_a_rule_are_no_values() {
    check_texts(&[
        "{\"password\": \"NVARCHAR2(64)\", \"last_name\": \"Utf8\", \"first_name\": \"nvarchar(max)\", \"given_name\": \"StringType()\"}",
        "const fields = { firstName: \"#fn\", lastName: \"#ln\" };",
        "'password' => ['required', 'current_password:web'],",
    ]);
}

#[test]
fn a_table_that_maps_translates_or_describes_fields_has_no_people() {
    check_texts(&[
        "source,target\nfirst_name,given_name\nstatus,state\n",
        "key,en,de\nfirst_name,First name,Vorname\nlast_name,Last name,Nachname\nsave,Save,Speichern\n",
        "| Parameter | Description |\n|---|---|\n| password | Database password |\n| first_name | Given name of the user |\n| token | OAuth2 token |\n",
        "Source,CRM\nfirst_name,last_name\n«PERSON Tjark»,«PERSON Vosberg»\n",
    ]);
}

#[test]
fn routes_profiles_and_keywords_are_no_values() {
    check_texts(&[
        "{\"reset_password\": \"/auth/reset\"}",
        "profile:\n  - name: debug\n  - name: release\n",
        "[package]\nkeywords = [\"clear\", \"memory\", \"secret\", \"secure\", \"wipe\"]\ncategories = [\"cryptography\", \"memory-management\", \"no-std\", \"os\", \"x\"]\n",
    ]);
}

#[test]
fn the_other_word_for_a_half_of_a_name_is_a_label() {
    check_texts(&[
        "{\"first_name\": \"Given\", \"last_name\": \"Family\"}",
        "{\"last_name\": \"«PERSON Given»\"}",
    ]);
}

#[test]
fn the_code_of_an_error_is_no_value() {
    check_texts(&["{\"password\": \"too_short\", \"last_name\": \"missing_value\"}"]);
}

#[test]
fn figures_of_devices_and_spans_of_years_are_no_phone_numbers() {
    check_texts(&[
        "date,desktop,mobile\n2026-01-01,120345,234567\n",
        "{\"breakpoints\":{\"phone\":375,\"tablet\":768}}",
        "{\"mobile\":\"«PHONE_NUMBER 5550123»\"}",
        "Mobile Communications GmbH\nCopyright (C) 2016-2017\n",
        "{\"formname\":\"Telnet\"}",
    ]);
}

#[test]
fn a_few_words_under_pass_are_a_password_beside_a_login() {
    check_texts(&[
        "{\"user\":\"app\",\"pass\":\"«PASSWORD Blue Horse 77!»\"}",
        "{\"test\":\"x\",\"pass\":\"all checks ok\"}",
    ]);
}

#[test]
fn a_command_in_backticks_is_no_password() {
    check_texts(&[
        "#!/bin/sh\nDB_PASSWORD=`openssl rand -hex 16`\n",
        "DB_PASSWORD=`«PASSWORD Tig3r991x»`\n",
        "Last name: «PERSON Adeyemi»\nN.I. «UK_NINO AB 12 34 56 C»",
    ]);
}

#[test]
fn a_payrolls_totals_and_a_key_in_storage_are_no_values() {
    check_texts(&[
        "Last Name,Gross\n«PERSON Trewin»,2000\nPayroll Totals,2000\n",
        "export const ACCESS_TOKEN = '@shop:access_token';\nconst password = '«PASSWORD @dmin:horse»';\n",
    ]);
}

#[test]
fn a_format_and_a_variables_name_are_no_values() {
    check_texts(&[
        "- `ssn`: 9 digits, no dashes\n- `phone`: E.164, max 15 digits\n- `dob`: ISO 8601 date\n",
        "api_key: os.environ/MY_SERVICE_API_KEY\nclient_secret: env:CLIENT_SECRET\n",
        "sku,name,supplier_email,price\nA1,Olivia Sofa,«EMAIL_ADDRESS sales@example.org»,899\n\
         A2,Pine Chair,«EMAIL_ADDRESS sales@example.org»,129\nA3,Oak Table,«EMAIL_ADDRESS sales@example.org»,300\n",
    ]);
}

#[test]
fn where_a_key_is_sent_or_kept_is_no_secret() {
    check_texts(&[
        r#"{"api_key":{"type":"apiKey","name":"api_key","in":"header"},"private_key":"certs/server.key"}"#,
    ]);
}
