//! Builds the masked summary of a payload: its top-level shape and size, without values.

use std::fmt::Write as _;

/// Bytes of a payload that are looked at, so that a large one costs no more than a small one.
const READ_BYTES: usize = 1_024;
/// Bytes after which a summary says no more of the shape.
const SHAPE_BYTES: usize = 160;

/// Returns, for example, `{path:"*",limit:#,tags:[…]} 57B`. The payload need not be JSON: that of a refused call may be anything.
///
/// INVARIANT: nothing is copied but the names of the outermost object's members, where they look like a programmer's.
pub(crate) fn summary(payload: &[u8]) -> String {
    let mut out = String::with_capacity(64);
    match payload[..payload.len().min(READ_BYTES)].trim_ascii_start() {
        [b'{', rest @ ..] => {
            out.push('{');
            let end = if members(rest, &mut out).is_some() { "}" } else { "…}" };
            out.push_str(end);
        }
        other => out.push_str(masked(other)),
    }
    // Writing into a string does not fail.
    let _ = write!(out, " {}B", payload.len());
    out
}

/// Adds the members; returns nothing if it did not come to their end.
fn members(mut rest: &[u8], out: &mut String) -> Option<()> {
    loop {
        rest = rest.trim_ascii_start();
        match rest.split_first()? {
            (b'}', _) => return Some(()),
            (b',', more) if out.len() < SHAPE_BYTES => {
                out.push(',');
                rest = more;
            }
            (b'"', more) => {
                let (name, more) = string(more)?;
                let value = more.trim_ascii_start().strip_prefix(b":")?.trim_ascii_start();
                out.extend([identifier(name).unwrap_or("*"), ":", masked(value)]);
                rest = behind(value)?;
            }
            _ => return None,
        }
    }
}

/// Returns the name unless it looks like data: an address, a number, a token.
fn identifier(name: &[u8]) -> Option<&str> {
    str::from_utf8(name).ok().filter(|name| aesp_privacy::is_plain_name(name))
}

fn masked(value: &[u8]) -> &'static str {
    match value.first() {
        Some(b'"') => "\"*\"",
        Some(b'{') => "{…}",
        Some(b'[') => "[…]",
        Some(b'-' | b'0'..=b'9') => "#",
        _ => "?",
    }
}

/// Splits what follows an opening quote at the closing one.
fn string(text: &[u8]) -> Option<(&[u8], &[u8])> {
    let mut at = 0;
    loop {
        match text.get(at)? {
            b'"' => return Some((&text[..at], &text[at + 1..])),
            b'\\' => at += 2,
            _ => at += 1,
        }
    }
}

/// Returns what is left behind a member's value, from the comma or brace on.
fn behind(mut rest: &[u8]) -> Option<&[u8]> {
    let mut depth = 0_usize;
    loop {
        let (byte, mut more) = rest.split_first()?;
        match byte {
            b',' | b'}' if depth == 0 => return Some(rest),
            b'{' | b'[' => depth += 1,
            b'}' | b']' => depth = depth.checked_sub(1)?,
            b'"' => more = string(more)?.1,
            _ => {}
        }
        rest = more;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    #[test]
    fn a_summary_has_shapes_but_no_names_that_are_data() {
        let long = format!(r#"{{"a":"{}","b":1}}"#, "x".repeat(2_000));
        for (payload, shape) in [
            (
                r#" { "a" : "x\",\"y\":", "b":-1,"c":[{"d":"]"}],"e":true,"f":{} }"#,
                r#"{a:"*",b:#,c:[…],e:?,f:{…}}"#,
            ),
            (r#"{"ann@example.org":1,"DE89370400440532013000":2,"sha256":3}"#, "{*:#,*:#,sha256:#}"),
            (r#"["a"]"#, "[…]"),
            (r#"{"secret"}"#, "{…}"),
            ("secret", "?"),
            (long.as_str(), r#"{a:"*"…}"#),
        ] {
            assert_eq!(summary(payload.as_bytes()), format!("{shape} {}B", payload.len()));
        }
    }

    proptest! {
        #[test]
        fn values_change_nothing_but_the_size(text in r#"[a-zü"\\,:{}\[\]]{0,60}"#, number: i64) {
            let payload = json!({ "a": text, "b": { text.clone(): [text] }, "c": number }).to_string();
            prop_assert_eq!(summary(payload.as_bytes()), format!(r#"{{a:"*",b:{{…}},c:#}} {}B"#, payload.len()));
        }

        #[test]
        fn whatever_is_sent_has_a_short_one(payload in r#"\{("[a-z]{0,40}":1,){0,50}[a"\\,:{}\[\]]{0,50}"#) {
            prop_assert!(summary(payload.as_bytes()).len() < 256);
        }
    }
}
