//! Fuzz targets for SCIM input.

use serde_json::Value;

use crate::{Filter, Projection, Schema, patch};

/// Reads a filter, and asks it about what it could be about.
pub fn filter(bytes: &[u8]) {
    let Ok(text) = str::from_utf8(bytes) else { return };
    for schema in [Schema::USERS, Schema::GROUPS] {
        if let Ok(filter) = Filter::parse(&schema, text) {
            // Nothing panics, and the answer is the same each time.
            let resource =
                serde_json::json!({ "userName": text, "emails": [{ "value": text, "type": "work" }] });
            assert_eq!(filter.matches(&resource), filter.matches(&resource));
        }
    }
}

/// Changes a resource by an untrusted patch.
pub fn change(bytes: &[u8]) {
    let Ok(request) = serde_json::from_slice::<Value>(bytes) else { return };
    let before = serde_json::json!({ "userName": "alice", "emails": [{ "value": "a@x", "type": "work", "primary": true }] });
    if let Ok(after) = patch(&Schema::USERS, &before, &request) {
        // What is kept can be kept again, and stays somebody.
        assert_eq!(Schema::USERS.accept(&after).as_ref(), Ok(&after));
        assert!(after["userName"].is_string());
        let all = Projection::parse(&Schema::USERS, "", "").expect("says nothing");
        assert_eq!(all.apply(&after), after);
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_corpus_holds() {
        for (target, run) in [("scim_filter", filter as fn(&[u8])), ("scim_patch", change)] {
            let folder = format!("{}/tests/fuzz/corpus/{target}", env!("AESP_REPOSITORY"));
            let files: Vec<_> = fs::read_dir(folder).unwrap().collect();
            assert!(!files.is_empty());
            for file in files {
                run(&fs::read(file.unwrap().path()).unwrap());
            }
        }
    }

    proptest! {
        #[test]
        fn any_filter_ends(words in prop::collection::vec(prop::sample::select(&["userName", "emails", "type", "eq", "pr", "and", "or", "not", "(", ")", "[", "]", "\"a\"", "true", "."][..]), 0..40)) {
            filter(words.join(" ").as_bytes());
        }

        #[test]
        fn any_change_leaves_somebody(op in prop::sample::select(&["add", "replace", "remove"][..]), path in prop::sample::select(&["emails", "emails.value", "emails[type eq \"work\"]", "emails[type eq \"home\"].value", "name", "name.givenName", "active", "userName"][..]), value in prop::sample::select(&["null", "\"x\"", "true", "{\"value\":\"v\",\"primary\":true}", "[{\"value\":\"v\"}]", "[]", "{}"][..])) {
            change(format!("{{\"Operations\":[{{\"op\":\"{op}\",\"path\":{},\"value\":{value}}}]}}", Value::from(path)).as_bytes());
        }
    }
}
