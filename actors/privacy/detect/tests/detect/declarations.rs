//! Values as other languages declare, split and replace them.

use crate::{details::after, marked::check_texts};

#[test]
fn each_piece_of_a_split_secret_is_masked() {
    check_texts(&[
        "SECRET_KEY = (\"«SECRET kQ8vN2xLp7RtY4mZc9»\"\n  \"«SECRET zP5oI8uY2tR7eW1qM4»\")",
        "DEBUG = True\nSECRET_KEY = (\n    \"«SECRET kQ8vN2xLp7RtY4mZc9»\"\n    \"«SECRET zP5oI8uY2tR7eW1qM4»\"\n)",
        "config.secret_key = \"«SECRET kQ8vN2xLp7RtY4mZc9»\" \\\n    \"«SECRET zP5oI8uY2tR7eW1qM4»\"",
        "String apiSecret = \"«SECRET kQ8vN2xLp7RtY4mZc9»\"\n    + \"«SECRET zP5oI8uY2tR7eW1qM4»\"\n    + \"«SECRET Zw==»\";",
        "<?php\n$api_key = '«SECRET kQ8vN2xLp7RtY4mZc9»'\n    . '«SECRET zP5oI8uY2tR7eW1qM4»';",
        "<?php\n$api_key = '«SECRET kQ8vN2xLp7RtY4mZc9»' .\n    '«SECRET zP5oI8uY2tR7eW1qM4»';",
        "Dim apiKey As String = \"«SECRET kQ8vN2xLp7RtY4mZc9»\" & _\n    \"«SECRET zP5oI8uY2tR7eW1qM4»\"",
        "api.secret=«SECRET kQ8vN2xLp7RtY4mZc9\\\n  zP5oI8uY2tR7eW1qM4»\nother=1",
    ]);
}

#[test]
fn what_follows_a_secret_is_no_piece_of_it() {
    check_texts(&[
        "deploy --api-key \"«SECRET kQ8vN2xLp7RtY4mZc9»\" \\\n  \"shop2\"",
        "docker run -e API_KEY=«SECRET kQ8vN2xLp7RtY4mZc9» \\\n  postgres:16",
        "name,api_key\n\"web01\",\"«SECRET kQ8vN2xLp7RtY4mZc9»\"\n\"web02\",\"«SECRET zP5oI8uY2tR7eW1qM4»\"",
        "api_key: \"«SECRET kQ8vN2xLp7RtY4mZc9»\"\n\"web01\": 1",
    ]);
}

#[test]
fn a_declaration_may_have_a_type_or_an_arrow() {
    check_texts(&[
        "password <- \"«PASSWORD Wint3rgarten»\"",
        "Dim password As String = \"«PASSWORD Reg3nbogen»\"",
        "db_password text := '«PASSWORD Wint3rgarten»';",
        "DECLARE\n  c_last_name CONSTANT VARCHAR2(30) := '«PERSON Trewin»';\nBEGIN",
        "DECLARE @password NVARCHAR(50) = N'«PASSWORD Wint3rgarten»';",
        "my $password = q{«PASSWORD Reg3nbogen»};",
    ]);
}

#[test]
fn a_fallback_is_no_name() {
    check_texts(&[
        "const label = firstName ?? \"there\";",
        "def f(u):\n    customer_name = u.name or \"Walk-in\"\n    return u.get(\"first_name\", \"friend\")\n",
        "const last_name = entered ?? \"«PERSON Anna Trewin»\";",
        "const password = entered || \"«PASSWORD guest»\";",
    ]);
}

#[test]
fn a_name_may_be_inverted_without_a_space() {
    check_texts(&[
        "Patient,DOB\n\"«PERSON SMITH,JOHN»\",«DATE_OF_BIRTH 01/02/1981»",
        "Patient: «PERSON ADEYEMI,BOLAJI»",
        "Pt Name,Policyholder,DOB\n\"«PERSON SMITH,JOHN»\",\"«PERSON OLDENKAMP,MARIT»\",«DATE_OF_BIRTH 01/02/1981»",
        "owner: SALES,MARKETING",
    ]);
}

#[test]
fn a_short_number_beside_a_count_of_mails_is_a_count() {
    check_texts(&[
        "channel,tickets\nemail,1520\nphone,1203\nchat,884",
        "{'phone': 1203, 'email': 1520}",
        "{'phone': «PHONE_NUMBER 1203», 'email': '«EMAIL_ADDRESS ann@example.org»'}",
    ]);
}

#[test]
fn the_parts_of_a_joined_name_and_of_an_address_with_a_flat_stay_hidden() {
    let later = after("PatientName,address\nFUJIWARA^KAITO,\"500 Oak Avenue Apt 4, Portland, OR 97205\"\n");
    assert_eq!(later("Kaito Fujiwara went to 500 Oak Avenue."), "[PERSON] [PERSON] went to [LOCATION].");
}

#[test]
fn a_joined_name_and_a_short_date_stay_hidden() {
    let later = after("first_name,last_name,dob\nKaito,Fujiwara,1981-01-02\nMark,Price,\n");
    assert_eq!(later("KaitoFujiwara, MarkPrice, KaitoTools"), "[PERSON][PERSON], MarkPrice, KaitoTools");
    for date in ["02JAN1981", "1/2/81", "02.01.81", "2-Jan-81"] {
        assert_eq!(later(&format!("since {date}, or 3/2/81")), "since [DATE_OF_BIRTH], or 3/2/81");
    }
}

#[test]
fn further_keys_and_calls_are_known() {
    check_texts(&[
        "ชื่อ,นามสกุล,วันเกิด,เบอร์โทร\n«PERSON สมชาย»,«PERSON ใจดี»,«DATE_OF_BIRTH 1981-01-02»,«PHONE_NUMBER 0812345678»",
        "{'columnnames': ['id', 'last_name'], 'columntypes': ['int', 'text'], 'columnvalues': [1, '«PERSON Trewin»']}",
        "ftplib.FTP(\"host\", \"ann\", \"«PASSWORD Xk29dlq7»\")",
        "left a message, mob «PHONE_NUMBER 07700900123»",
    ]);
}

#[test]
fn placeholders_and_remarks_are_no_values() {
    check_texts(&[
        "Set `DB_PASSWORD=<your password>` in `.env`.",
        "Address: same as above",
        "INFO  first name: missing",
        "def order():\n    return {\"last_name\": \"ascending\"}\n",
    ]);
}

#[test]
fn a_secret_has_all_its_lines_and_may_follow_a_scheme() {
    check_texts(&[
        "client_secret: |\n  «SECRET Zk2x9aQvT7pL0mR3wE8uYnB5cQq1\n  aB3dE5gH7jK9mN1pQ3sT==»\nport: 1",
        "api_key: >-\n  «SECRET Zk2x9aQvT7pL0mR3wE8uYnB5cQq1\n  aB3dE5gH7jK9mN1pQ3sT==»",
        "API_KEY=\"«SECRET Zk2x9aQvT7pL0mR3wE8uYnB5cQq1»\n«SECRET bB3dE5gH7jK9mN1pQ3sTaaaa»\n«SECRET aB3dE5gH7jK9mN1pQ3sT==»\"",
        "[a]\napi_keys =\n    «SECRET Zk2x9aQvT7pL0mR3wE8uYnB5cQq1»\n    «SECRET aB3dE5gH7jK9mN1pQ3sT==»",
        "{\"token\": \"Token «SECRET Zk2x9aQvT7pL0mR3wE8uYnB5cQq1»\"}",
        "x-functions-key: «SECRET Zk2x9aQvT7pL0mR3wE8uYnB5cQq1»",
        "token: Token expired",
    ]);
}

#[test]
fn a_program_or_an_account_is_no_person() {
    check_texts(&[
        "driver:\n  name: docker",
        "{\"driver\": {\"name\": \"Chrome\"}, \"client\": {\"name\": \"Postman\"}}",
        "- user:\n    name: hubot\n    groups: wheel",
        "{\"driver\": {\"name\": \"«PERSON Trewin»\", \"phone\": \"«PHONE_NUMBER +44 1872 555013»\"}}",
        "{\"client\": {\"name\": \"«PERSON Marit Oldenkamp»\"}}",
        "#define TV_YPBPR1080I 0x800",
        "df = df.rename(columns={\"ssn\": \"social1\"})",
    ]);
}

#[test]
fn a_portrait_repeats_a_name_of_two_lines() {
    check_texts(&[
        "<table><tr><th>Name</th><th>Email</th></tr><tr><td><img alt=\"«PERSON Rudo Chikore»\" src=\"a.jpg\">«PERSON Rudo»<br>«PERSON Chikore»</td><td>«EMAIL_ADDRESS r7@example.org»</td></tr></table>",
    ]);
}

#[test]
fn a_clients_town_and_surname_are_no_programs() {
    check_texts(&[
        "{\"client\": {\"city\": \"«LOCATION Truro»\"}}",
        "{\"driver\": {\"last\": \"«PERSON Trewin»\"}}",
    ]);
}

#[test]
fn a_hidden_name_stays_in_the_name_of_a_package_an_image_or_a_time_zone() {
    let later =
        after("last_name,email\nJackson,a@example.org\nJenkins,b@example.org\nLondon,c@example.org\n");
    for text in [
        "<groupId>com.fasterxml.jackson.core</groupId>\n<artifactId>jackson-databind</artifactId>\n",
        "implementation 'com.fasterxml.jackson.core:jackson-databind:2.17.0'\n",
        "ci:\n  image: jenkins/jenkins:lts\n  TZ: Europe/London\n",
    ] {
        assert_eq!(later(text), text);
    }
    assert_eq!(
        later("home: /home/jackson/\nimage: Jenkins.png\n"),
        "home: /home/[PERSON]/\nimage: [PERSON].png\n"
    );
    assert_eq!(later("image: photos/jackson.png\n"), "image: photos/[PERSON].png\n");
}

#[test]
fn two_everyday_names_are_hidden_as_a_login() {
    let later = after("first_name,last_name\nBill,Young\n");
    assert_eq!(
        later("Accepted key for bill.young, a young bill"),
        "Accepted key for [PERSON].[PERSON], a young bill"
    );
}

#[test]
fn two_hidden_names_stay_hidden_as_one_word_in_a_listing() {
    let later = after("first_name,last_name\nMarit,Oldenkamp\n");
    let expected = "[FILE] [PERSON][PERSON].pdf\n[DIR] [PERSON][PERSON]\nsee [PERSON][PERSON].zip";
    assert_eq!(later("[FILE] maritoldenkamp.pdf\n[DIR] oldenkampmarit\nsee maritoldenkamp.zip"), expected);
}

#[test]
fn hidden_values_stay_hidden_before_a_year_and_as_a_last_argument() {
    let later = after("last_name,full_name,password\nCrake,Docker Build,Kettledrum\n");
    assert_eq!(later("try Crake1981, or run: docker build ."), "try [PERSON]1981, or run: docker build .");
    assert_eq!(
        later("connect(\"db\", \"root\", \"Kettledrum\")\n"),
        "connect(\"db\", \"root\", \"[PASSWORD]\")\n"
    );
}

#[test]
fn a_hidden_name_stays_as_a_superclass_or_a_variables_type() {
    let code = "import java.sql.Driver;\nclass A extends Handler {\n  Writer w;\n  int m = 1;\n}\n";
    assert_eq!(after("last_name,plan\nHandler,gold\nWriter,gold\n")(code), code);
}

#[test]
fn a_value_in_its_languages_quotation_marks_stays_hidden_without_them() {
    for first in [
        "Nachname: „Zellweger“\nPasswort: „Xq82kkz0pw“\n",
        "last_name: « Zellweger »\npassword: «Xq82kkz0pw»\n",
    ] {
        assert_eq!(
            after(first)("It was Zellweger, with Xq82kkz0pw."),
            "It was [PERSON], with [PASSWORD].",
            "{first}"
        );
    }
}
