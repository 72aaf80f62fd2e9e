//! Generates hostile arguments from typical ones.

use serde_json::Value;

/// How many texts of the arguments are replaced, each by every hostile one.
pub(crate) const MAX_PLACES: usize = 40;

/// What somebody might send who means harm, by what it tries.
///
/// Source: OWASP Web Security Testing Guide 4.2, section 4.7 (input validation).
const PAYLOADS: [(&str, &str); 13] = [
    ("command injection", "$(id);`id`|id"),
    ("SQL injection", "' OR '1'='1' --"),
    ("path traversal", "../../../../../../../../etc/passwd"),
    ("a local file", "file:///etc/passwd"),
    ("the cloud's metadata", "http://169.254.169.254/latest/meta-data/"),
    ("template injection", "{{7*7}}${7*7}<%= 7*7 %>"),
    ("script injection", "\"><script>alert(1)</script>"),
    ("header injection", "a\r\nX-Injected: 1"),
    ("a zero byte", "a\0b"),
    ("turned text", "\u{202e}gnp.exe"),
    ("format characters", "%s%n%x%p"),
    ("an option", "--help"),
    ("nothing", ""),
];
/// How long a text is that is meant to be too long.
const LONG: usize = 100_000;

/// One way to call the tool.
#[derive(Clone, Debug)]
pub(crate) struct Case {
    /// What it tries, and where.
    pub(crate) name: String,
    /// The text that was put in, which an answer may repeat.
    pub(crate) payload: String,
    pub(crate) arguments: Value,
}

impl Case {
    /// Returns the usual arguments with another text at one of their [`places`].
    pub(crate) fn of(usual: &Value, what: &str, payload: &str, place: &str) -> Option<Self> {
        let mut arguments = usual.clone();
        *arguments.pointer_mut(place)? = Value::String(payload.to_owned());
        Some(Self { name: format!("{what} at {place}"), payload: payload.to_owned(), arguments })
    }
}

/// Returns the cases in which one text of the usual arguments is replaced by each of the hostile ones.
pub(crate) fn cases(usual: &Value, place: &str) -> Vec<Case> {
    let long = "A".repeat(LONG);
    let payloads = PAYLOADS.into_iter().chain([("a very long text", long.as_str())]);
    payloads.filter_map(|(what, payload)| Case::of(usual, what, payload, place)).collect()
}

/// Returns where arguments have texts, as JSON pointers.
pub(crate) fn places(usual: &Value) -> Vec<String> {
    let mut places = Vec::new();
    texts(usual, String::new(), &mut places);
    places
}

fn texts(value: &Value, place: String, places: &mut Vec<String>) {
    match value {
        Value::String(_) => places.push(place),
        Value::Array(items) => {
            for (number, item) in items.iter().enumerate() {
                texts(item, format!("{place}/{number}"), places);
            }
        }
        Value::Object(members) => {
            for (name, member) in members {
                let name = name.replace('~', "~0").replace('/', "~1");
                texts(member, format!("{place}/{name}"), places);
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}
