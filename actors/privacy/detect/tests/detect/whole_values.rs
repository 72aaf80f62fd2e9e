//! A value is found whole, whatever signs it has.

use serde_json::json;
use sha2::{Digest, Sha256};

use crate::{
    marked::{check_marked, check_texts, mask, mask_with},
    unusual::{assert_hidden, in_formats},
};
use aesp_detect::{Detector, Hints, is_spelling};

#[test]
fn a_password_has_its_value_without_the_escapes_of_its_place() {
    for (text, written, value) in [
        ("postgres://app:§@db/app", "p%40ss%2Fw9rd", "p@ss/w9rd"),
        ("DATABASE_URL=postgres://app:§@db/app\nDEBUG=1\n", "p%40ss%2Fw9rd", "p@ss/w9rd"),
        ("{\"url\": \"redis://:§@cache.example:6379\"}", "%24m%C3%A4x+9%2540s", "$mäx+9%40s"),
        ("host: db\nurl: \"amqp://app:§@mq/a\\tb\"\npassword: none\n", "p%40ss9", "p@ss9"),
        ("https://app:§@example.org", "100%sure", "100%sure"),
        ("app:§@tcp(db)/app", "p%40ss9", "p%40ss9"),
        ("export DB_PASSWORD='§'\n", r"Tr0ub'\''4dor93xQ", "Tr0ub'4dor93xQ"),
        ("DB_PASSWORD='§' ./run\n", r#"Tr0ub'"'"'dor93xQ"#, "Tr0ub'dor93xQ"),
        ("#!/bin/sh\nset -e\nDB_PASSWORD='§'\nif true; then\n  run\nfi\n", r"Tr0ub'\''4dor", "Tr0ub'4dor"),
        (
            "#!/bin/bash\nrun() {\n  local password='§'\n  echo \"$1\"\n}\nif [ -z \"$A\" ]; then\n  run\nfi\n",
            r"Tr0ub'\''4dor",
            "Tr0ub'4dor",
        ),
        ("mysql -u app --password='§' shop", r"Tr0ub'\''4dor'\''", "Tr0ub'4dor'"),
        ("mysql -u app -p'§' shop", r"Tr0ub'\''4dor", "Tr0ub'4dor"),
        ("echo 'root:§' | chpasswd", r"Tr0ub'\''4dor", "Tr0ub'4dor"),
    ] {
        let document = json!(text.replace('§', written)).to_string();
        let findings = Detector::builtin().scan(document.as_bytes(), &Hints::default()).unwrap();
        let values: Vec<_> = findings.iter().map(|finding| finding.value.as_str()).collect();
        assert_eq!(values, [value], "{text}");
        assert!(is_spelling(&findings[0], written), "{text}");
        assert_eq!(mask(&document), json!(text.replace('§', "[PASSWORD]")).to_string());
    }
}

#[test]
fn the_password_of_a_url_is_found_again_in_both_spellings() {
    check_texts(&[
        "postgres://app:«PASSWORD p%40ss%2Fw9rd»@db/app\nlogin with «PASSWORD p@ss/w9rd» failed\nsent «PASSWORD p%40ss%2Fw9rd» twice",
        "postgres://app:«PASSWORD m%C3%A4x%21w9rd»@db/app\nlogin with «PASSWORD mäx!w9rd» failed\nsent «PASSWORD m%C3%A4x%21w9rd» twice",
    ]);
}

#[test]
fn a_random_literal_is_no_template() {
    const ALPHABET: &[u8] = b"abcdefghijklmnopqrstuvwxyz0123456789!@#$%^&*(-_=+)";
    let mut open = Vec::new();
    for seed in 0..2_000 {
        let bytes = [0, 1].into_iter().flat_map(|half| Sha256::digest(format!("{seed} {half}")));
        let key: String = bytes.take(50).map(|byte| char::from(ALPHABET[usize::from(byte) % 50])).collect();
        let file =
            format!("from pathlib import Path\n\nSECRET_KEY = 'django-insecure-{key}'\nDEBUG = True\n");
        let masked = mask(&json!(file).to_string());
        if !masked.contains("'[SECRET]'") {
            open.push(masked);
        }
    }
    assert!(open.is_empty(), "{}", open.join("\n"));
    check_texts(&[
        "import os\n\nPASSWORD = '«PASSWORD otter$(Wint»'\nDB_PASSWORD = \"«PASSWORD k9%s!x{ab}2Q»\"\n",
        "import os\n\nPASSWORD = '%(db_password)s'\nSECRET_KEY = 'oauth2-%s-key'\nAPI_KEY = f'k9x2{key}a1b'\n",
    ]);
}

#[test]
fn a_generated_password_is_found_though_it_reads_as_code() {
    let passwords = [
        "%(dj8d94pPw5IS0_jCl1",
        "Sp(JX0-e-nLL$$-)",
        "<5m8R|5K<6|[^h>>",
        "ptxM`MN5-qs0V9>v<{2,",
        ":KBZl-*;k8n&V4$|V7yuJuzcs0ffAq$~",
        "@$MlO*uQ2K-/H@OAWqLA~w</yz[~?q7",
        "=s$?:fq3;yrM{gqe",
    ];
    let files = [
        "db:\n  host: x\n  password: §\n",
        "HOST=x\nDB_PASSWORD=§\n",
        "HOST=x\nexport DB_PASSWORD='§'\n",
        "[db]\npassword = §\n",
        "db.host=x\ndb.password=§\n",
        "import os\nPASSWORD = '§'\n",
    ];
    for password in passwords {
        let cases = files.map(|file| file.replace('§', &format!("«PASSWORD {password}»")));
        check_texts(&cases.each_ref().map(String::as_str));
    }
    check_texts(&[
        "db:\n  host: x\n  password: «PASSWORD _,%.~xs(*URK>,0d»\n",
        "<?php\ndefine('AUTH_KEY', '«SECRET x9$Lq{2 ;v<Zp@8=wRt|k»');\n",
        "id: 1\nlast_name: '«PERSON ''t Hart»'\npassword: '«PASSWORD ''<jLCz@F/@%SO=-.»'\n",
        "HOST=x\nDB_PASSWORD=${PW:-«PASSWORD aB3!xK9#qL»}\n",
        "host: x\npassword: toB64(s3Cfg[\"pW1\"])\n",
    ]);
}

#[test]
fn pinned_numbers_and_the_numbers_of_fields_are_no_secrets() {
    check_texts(&[
        "fn main() {\n    let boxed = Box::pin(12345);\n}\n",
        "syntax = \"proto3\";\n\nmessage Login {\n  string password = 101;\n  optional string zip = 10001;\n}\n",
    ]);
}

#[test]
fn a_password_goes_on_over_what_reads_as_a_pair() {
    check_texts(&[
        "db:\n  host: db\n  password: «PASSWORD Tr0ub4dor;pw=93xQ»\n",
        "password: «PASSWORD Tr0ub4dor,pw:93xQ»",
        "host: db\npassword: «PASSWORD Tr0ub4dor pw=93xQ»\n",
        "DB_HOST=db\nDB_PASSWORD=«PASSWORD Tr0ub4dor&ort=93xQ»\n",
        "DB_HOST=db\nDB_PASSWORD=«PASSWORD Tr0ub4dor;X=93xQ» # staging\n",
        "DB_PASSWORD=«PASSWORD Tr0ub4dor&ort=93xQ»",
        "[db]\npassword = «PASSWORD Tr0ub4dor;x=93xQ»\n",
        "host=db\npassword=«PASSWORD Tr0ub4dor|x=93xQ»\n",
        "password=«PASSWORD Tr0ub4dor»&page=2",
        "PWD=«PASSWORD Tr0ub4dor»;UID=sa",
    ]);
}

#[test]
fn all_of_a_value_under_a_tenants_field_is_masked() {
    let detector = Detector::with_types(r#"[{"name": "DIAGNOSIS", "fields": ["diagnosis"]}]"#).unwrap();
    let values = [
        "asthma, HIV positive; on insulin",
        "a rare form of asthma",
        "asthma + copd ; CD4 <200, dose=5;",
        "none, but HIV (treated).",
    ];
    let files = [
        "---\nid: 7\ndiagnosis: §\nward: 3\n",
        "patients:\n  - id: 7\n    diagnosis: § # checked\n    ward: 3\n",
        "id: 7\ndiagnosis:\n  - §\n",
        "id: 7\ndiagnosis: chronic\n  §\nward: 3\n",
        "Diagnosis: §",
        "[patient]\ndiagnosis = §\n",
    ];
    let mut wrong = Vec::new();
    for (file, value) in files.iter().flat_map(|file| values.map(|value| (file, value))) {
        // A continued line with a sign is read as an entry.
        if file.contains("chronic") && value.contains('=') {
            continue;
        }
        let masked = mask_with(&detector, &json!(file.replace('§', value)).to_string(), &Hints::default());
        let expected = file.replace("chronic\n  ", "").replace('§', "[DIAGNOSIS]");
        let expected = json!(expected).to_string();
        if masked != expected {
            wrong.push(masked);
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn nothing_of_a_name_under_a_certain_key_is_left() {
    let values = [
        "Lee [Byron]",
        "Ann Lee [née Byron]",
        "[née Byron]",
        "Lee [maiden name Byron]",
        "Lee - maiden name Byron",
        "Lee (Byron, 2019)",
        "Lee (née Byron, 415-555-0132)",
        "Lee [Byron] Trew",
        "Lee[Byron]",
        "Lee {Byron}",
        "Lee <Byron>",
        "Lee = Byron",
        "Lee\\Byron",
        "Lee # Byron",
        "Lee // Byron",
        "Lee -- Byron",
        "Lee | Byron",
        "Lee: Byron",
        "Lee... Byron",
        "Lee\n  Byron 2",
        "**Lee** [Byron]",
        "<b>Lee</b> (Byron)",
        "[Lee](https://example.org/7) Byron",
        "Lee https://example.org/Byron",
    ];
    for key in ["last_name", "full_name", "customer_name"] {
        let documents = values.map(|value| json!({ key: value }).to_string());
        assert_hidden(documents.iter().flat_map(|one| ["Lee", "Byron"].map(|name| (one.clone(), name))));
    }
    assert_hidden(in_formats("last_name", "Lee [Byron]").into_iter().map(|document| (document, "Byron")));
    check_marked(
        &[r#"{"last_name":"«PERSON Polglase» «PERSON [Byron]»","note":"Ask «PERSON Polglase»"}"#],
        mask,
    );
}

#[test]
fn a_modules_full_name_is_nobodys() {
    check_texts(&[
        "import sys\n\ndef find(fullname):\n    if fullname != \"pip\":\n        return None\n",
        "import sys\n\nfullname = \"«PERSON Ann Trew»\"\nlast_name = \"«PERSON polglase»\"\n",
    ]);
}

#[test]
fn a_number_of_a_form_is_found_across_its_pluses() {
    for (text, written, value) in [
        ("phone=§", "07700+900123", "07700 900123"),
        ("GET /join?plan=gold&phone=§&page=2 HTTP/1.1", "07700+900123", "07700 900123"),
        ("phone=§&plan=gold", "%2B44+7700+900123", "+44 7700 900123"),
        ("plan=gold&phone=§", "%28415%29+555-0132", "(415) 555-0132"),
        ("plan=gold&phone=§", "+447700900123", "+447700900123"),
        ("plan=gold&card_number=§", "4111+1111+1111+1111", "4111 1111 1111 1111"),
        ("plan=gold&iban=§", "DE89+3704+0044+0532+0130+00", "DE89 3704 0044 0532 0130 00"),
        ("plan=gold&dob=§", "2+Jan+1981", "2 Jan 1981"),
        ("plan=gold&password=§", "Tr0ub+4dor", "Tr0ub+4dor"),
    ] {
        let document = json!(text.replace('§', written)).to_string();
        let findings = Detector::builtin().scan(document.as_bytes(), &Hints::default()).unwrap();
        let found = findings.iter().map(|finding| (&document[finding.span.clone()], finding.value.as_str()));
        assert_eq!(Vec::from_iter(found), [(written, value)], "{text}");
        assert!(is_spelling(&findings[0], written), "{text}");
    }
}

#[test]
fn a_short_number_in_two_groups_is_one_value() {
    check_texts(&["id,passport\n1,«PASSPORT_NUMBER C01X 00T47»\n"]);
}
