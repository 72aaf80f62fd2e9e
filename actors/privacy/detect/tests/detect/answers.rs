//! Values whose key is their question, or the path in a validation error.

use crate::marked::{check_marked, check_texts, mask};

#[test]
fn a_nested_question_is_the_key_of_its_answer() {
    check_marked(
        &[
            r#"{"answers":[{"field":{"id":"x7","type":"short_text","ref":"last_name"},"type":"text","text":"«PERSON Oldenkamp»"}]}"#,
            r#"{"answers":[{"type":"date","date":"«DATE_OF_BIRTH 1981-01-02»","field":{"id":"x8","type":"date","ref":"date_of_birth"}}]}"#,
            r#"{"answers":[{"field":{"title":"What is your last name?"},"text":"«PERSON Oldenkamp»"},{"field":{"ref":"zip"},"number":«0 94107»}]}"#,
            r#"{"field":{"ref":"home_address"},"text":"«LOCATION Rose Cottage, 9 Mill Hill, Little Snoring, Norfolk NR21 0AA»"}"#,
            r#"{"question":{"text":"Your date of birth"},"answer":"«DATE_OF_BIRTH 1981-01-02»"}"#,
            r#"{"answers":{"3":{"name":"q3","text":"Last name","type":"control_textbox","answer":"«PERSON Oldenkamp»"}}}"#,
        ],
        mask,
    );
}

#[test]
fn an_answer_finds_its_question_by_id() {
    check_marked(
        &[
            r#"{"definition":{"fields":[{"id":"x7","title":"And your surname?"},{"id":"x8","title":"Which colour?"}]},"answers":[{"text":"«PERSON Oldenkamp»","field":{"id":"x7"}},{"text":"Green","field":{"id":"x8"}}]}"#,
            r#"{"questions":[{"id":12,"label":"Date of birth"}],"answers":[{"question_id":12,"value":"«DATE_OF_BIRTH 1981-01-02»"},{"question_id":13,"value":"2026-01-02"}]}"#,
        ],
        mask,
    );
}

#[test]
fn other_answers_stay() {
    check_marked(
        &[
            r#"{"answers":[{"field":{"id":"x7","type":"date","ref":"visit"},"type":"date","date":"2026-01-02"}]}"#,
            r#"{"question":{"title":"How do I change my address?"},"text":"Open the settings, choose your profile, and then press Edit."}"#,
            r#"{"text":"Last name","value":"lastName","sortable":true}"#,
            r#"{"ref":"refs/heads/phone","number":48213977,"date":"2026-01-02"}"#,
        ],
        mask,
    );
}

#[test]
fn the_input_in_a_pydantic_error_has_the_key_of_its_path() {
    check_marked(
        &[
            r#"{"detail":[{"type":"string_too_long","loc":["body","last_name"],"msg":"Too long","input":"«PERSON Lovelace»"}]}"#,
            r#"[{"type":"string_too_short","loc":["phones",0],"input":"«PHONE_NUMBER 5550132»"},{"loc":["customer","name"],"input":"«PERSON Ada Lovelace»"}]"#,
            r#"[{"loc":["product","name"],"input":"Walnut Sideboard"}]"#,
        ],
        mask,
    );
    check_texts(&[
        "2 validation errors for Signup\nlast_name\n  String should have at most 5 characters [type=string_too_long, input_value='«PERSON Lovelace»', input_type=str]\n    For further information visit https://errors.pydantic.dev/2.9/v/string_too_long\nusers.0.dob\n  Input should be a valid date [type=date_parsing, input_value='«DATE_OF_BIRTH 10 Dec»', input_type=str]\n",
        "1 validation error for CustomerCreate\nname\n  Value error, too long [type=value_error, input_value=\"«PERSON Ada O'Neil»\", input_type=str]",
        "E   phone.str\nE     Input should be a valid string [type=string_type, input_value=«PHONE_NUMBER 4155550132», input_type=int]",
        "password\n  String should have at least 12 characters [type=string_too_short, input_value='«PASSWORD otter47»', input_type=str]",
        "1 validation error for Product\nname\n  Too long [type=string_too_long, input_value='Walnut Sideboard', input_type=str]",
        "last_name\n  Field required [type=missing, input_value={'id': 7}, input_type=dict]",
        "last_name\n  Input should be a valid string [type=string_type, input_value=None, input_type=NoneType]",
    ]);
}

#[test]
fn an_answers_text_has_its_questions_text_for_a_key() {
    check_texts(&[r#"[{"question_text": "Last name", "answer_text": "«PERSON Oldenkamp»"}]"#]);
}

#[test]
fn a_numbered_column_of_questions_labels_the_one_beside_it() {
    check_texts(&[
        "Event,Question 1,Response 1,Question 2,Response 2\nIntro,Date of birth,«DATE_OF_BIRTH 04/07/1983»,Topic,Mortgage Advice\n\
         Intro,Topic,Pension Review,What is your phone number?,«PHONE_NUMBER 7700900123»\n",
        "id,Custom Field 1 - Label,Custom Field 1 - Value\n7,Surname,«PERSON Quandel»\n8,Colour,Teal\n",
        "Handle,Option1 Name,Option1 Value\napron,Material,Irish Linen\nspoon,Size,Large\n",
    ]);
}
