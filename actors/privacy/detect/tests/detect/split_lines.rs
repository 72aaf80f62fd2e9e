//! The lines of a file, as a list of strings without their line breaks.

use serde_json::{Value, json};

use crate::marked::{drawn, mask};

/// Returns the masked results that an SDK makes of a list, with and without its structured copy.
fn masked_results(text: &str) -> [String; 3] {
    let lines = Vec::from_iter(text.lines());
    let blocks = Vec::from_iter(lines.iter().map(|line| json!({ "type": "text", "text": line })));
    let results: [Value; 3] = [
        json!({ "lines": lines }),
        json!({ "content": blocks }),
        json!({ "content": blocks, "structuredContent": { "result": lines } }),
    ];
    results.map(|result| mask(&result.to_string()))
}

#[test]
fn each_line_of_a_private_key_is_masked() {
    let key =
        drawn("-----BEGIN EC PRIVATE{} KEY-----\nMHc{a61}\n{a64}\n{a34}==\n-----END EC PRIVATE{} KEY-----\n");
    for result in masked_results(&key) {
        assert!(key.lines().all(|line| !result.contains(line)), "{result}");
    }
}

#[test]
fn rows_have_the_keys_of_the_first_line() {
    for result in
        masked_results("id,last_name,dob,plan\n1,Ng,1973-02-03,gold\n\n2,Oldenkamp,1981-01-02,free\n")
    {
        assert!(result.contains("1,[PERSON],[DATE_OF_BIRTH],gold"), "{result}");
        assert!(!result.contains("Ng") && !result.contains("Oldenkamp"), "{result}");
    }
}
