//! Which records can only be about one person.

use serde_json::json;

use aesp_detect::{Detector, Hints};

/// Returns the other values that are certainly of the person with the address `a@x.org`.
fn hers(file: &str) -> Vec<String> {
    let mut result = json!({ "content": [{ "type": "text", "text": file }] });
    result["structuredContent"] = json!({ "content": file });
    let findings = Detector::builtin().scan(result.to_string().as_bytes(), &Hints::default()).unwrap();
    let record = findings.iter().find(|finding| finding.value == "a@x.org").unwrap().record;
    let mut values = Vec::new();
    for finding in findings.into_iter().filter(|finding| finding.record == record) {
        if finding.is_of_one_person && finding.value != "a@x.org" && !values.contains(&finding.value) {
            values.push(finding.value);
        }
    }
    values
}

#[test]
fn a_plain_record_is_one_persons() {
    let files = [
        "first_name,last_name,email,dob\nAda,Byron,a@x.org,1984-03-09\nBob,Yeo,b@x.org,1979-11-02\n",
        "first_name,last_name,account_number,email,dob\nMary Ann,García López,31014800,a@x.org,1984-03-09\n",
        "Customer name,Customer email,Customer DOB\nAda Byron,a@x.org,1984-03-09\n",
        "name: Ada Byron\nemail: a@x.org\ndob: 1984-03-09\n",
        "| Name | E-mail | Date of birth |\n|---|---|---|\n| Ada Byron | a@x.org | 1984-03-09 |\n",
        "[{'id': 1, 'last_name': 'Byron', 'email': 'a@x.org', 'dob': '1984-03-09'}]",
        "<people><person><lastName>Byron</lastName><email>a@x.org</email><dob>1984-03-09</dob></person></people>",
        r#"{"email":"a@x.org","dob":"1984-03-09","address":{"street":"1 Elm Rd","zip":"14467"},"cards":[{"number":"4111111111111111"}]}"#,
        r#"{"u1":{"full_name":"Ada Byron","email":"a@x.org","dob":"1984-03-09"},"u2":{"full_name":"Bob Yeo"}}"#,
    ];
    let missed = Vec::from_iter(files.iter().filter(|file| !hers(file).contains(&"1984-03-09".to_owned())));
    assert!(missed.is_empty(), "{missed:#?}");
}

#[test]
fn nothing_of_a_second_person_is_certainly_hers() {
    let files = [
        "[ada]\nname = Ada Byron\nemail = a@x.org\n\n[bob]\nlast_name = Yeo\ndob = 1979-11-02\n",
        "[ada]\nemail = a@x.org\n\n[bob]\ndob = 1979-11-02\n",
        "[ada]\nfirst_name = Ada\nemail = a@x.org\n\n[bob]\nlast_name = Yeo\n",
        "[staff.ada]\nemail = \"a@x.org\"\n\n[staff.bob]\nfull_name = \"Bob Yeo\"\n",
        "ada:\n  email: a@x.org\nbob:\n  dob: 1979-11-02\n",
        "Student name,Student DOB,Teacher name,Teacher email\nBob Yeo,1979-11-02,Ada Byron,a@x.org\n",
        "Student first name,Student last name,Parent name,Parent email\nBob,Yeo,Ada Byron,a@x.org\n",
        "name,dob,physio_email\nBob Yeo,1979-11-02,a@x.org\n",
        "Name,DOB,Email (parent)\nBob Yeo,1979-11-02,a@x.org\n",
        "name,dob,teacher_name,teacher_email\nBob Yeo,1979-11-02,Ada Byron,a@x.org\n",
        "user_id,meta_key,meta_value\n1,email,a@x.org\n2,dob,1979-11-02\n",
        r#"{"email":["a@x.org",null],"dob":[null,"1979-11-02"]}"#,
        r#"{"email":{"0":"a@x.org","1":null},"dob":{"0":null,"1":"1979-11-02"}}"#,
        "email,last_name,manager\na@x.org,Byron,Bob Yeo\n",
        "email,last_name,last_name\na@x.org,Byron,Yeo\n",
        "email,dob,dob_2\na@x.org,,1979-11-02\n",
        r#"{"pupil":{"last_name":"Yeo","dob":"1979-11-02"},"tutor":{"email":"a@x.org"}}"#,
        r#"{"email":"a@x.org","children":[{"first_name":"Bob","dob":"1979-11-02"}]}"#,
        r#"{"email":"a@x.org","shipping":{"name":"Bob Yeo","street":"1 Elm Rd"}}"#,
        r#"{"email":"a@x.org","notes":"her son was born on 1979-11-02"}"#,
        r#"{"organizer":{"email":"a@x.org"},"attendees":[{"displayName":"Bob Yeo"}]}"#,
        "a@x.org says that he was born on 1979-11-02",
        "From: a@x.org\nTo: Bob Yeo <b@x.org>\nSubject: Hello\n\nDOB: 1979-11-02\n",
        "BEGIN:VEVENT\nORGANIZER:mailto:a@x.org\nATTENDEE;CN=Bob Yeo:mailto:b@x.org\nEND:VEVENT\n",
        "commit 4f2a\nAuthor: Ada Byron <a@x.org>\n\n    Mend it\n\n    Co-authored-by: Bob Yeo <b@x.org>\n",
    ];
    let is_his = |value: &String| ["Bob", "Yeo", "1979", "b@", "Elm"].iter().any(|his| value.contains(his));
    let wrong = Vec::from_iter(files.iter().filter(|file| hers(file).iter().any(is_his)));
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_record_ends_where_lines_are_left_out() {
    for file in [
        "+++ b/a.yaml\n@@ -1 +1 @@\n - full_name: Bob Yeo\n+  team: dev\n@@ -13 +13 @@\n   dob: 1984-03-09\n   email: a@x.org\n",
        "+++ b/a.toml\n@@ -13 +13 @@ full_name = \"Bob Yeo\"\n dob = \"1984-03-09\"\n email = \"a@x.org\"\n",
        "+++ b/a.json\n@@ -1 +1 @@\n {\n  \"full_name\": \"Bob Yeo\",\n@@ -13 +13 @@\n  \"dob\": \"1984-03-09\",\n  \"email\": \"a@x.org\"\n }\n",
        "- full_name: Bob Yeo\n... [5 lines truncated] ...\n  dob: 1984-03-09\n  email: a@x.org\n",
        "{\n \"full_name\": \"Bob Yeo\",\n… 9 more lines\n \"dob\": \"1984-03-09\",\n \"email\": \"a@x.org\"\n}\n",
        "<p>\n<full_name>Bob Yeo</full_name>\n--\n<dob>1984-03-09</dob>\n<email>a@x.org</email>\n</p>\n",
    ] {
        assert_eq!(hers(file), ["1984-03-09"], "{file}");
    }
}
