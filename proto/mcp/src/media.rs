//! Media types in `Accept` and `Content-Type`.

/// The forms of an answer that a client takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Accept {
    /// `application/json`.
    pub json: bool,
    /// `text/event-stream`.
    pub events: bool,
}

impl Accept {
    /// Reads the values of all `Accept` headers. The most specific range decides, `q=0` excludes, and no range at all accepts anything.
    ///
    /// Source: RFC 9110 §12.5.1.
    #[must_use]
    pub fn read<'a>(values: impl IntoIterator<Item = &'a str>) -> Self {
        let ranges = values.into_iter().flat_map(|value| value.split(','));
        let ranges: Vec<_> = ranges.filter(|range| !range.trim().is_empty()).collect();
        let takes = |matching: [&str; 3]| {
            let named = |name: &&str| ranges.iter().find(|range| essence(range).eq_ignore_ascii_case(name));
            matching.iter().find_map(named).map_or(ranges.is_empty(), |range| !is_excluded(range))
        };
        Self {
            json: takes(["application/json", "application/*", "*/*"]),
            events: takes(["text/event-stream", "text/*", "*/*"]),
        }
    }
}

/// Returns whether a `Content-Type` is JSON, in any letter case and with any parameters.
///
/// Source: RFC 9110 §8.3.1, RFC 6839 §3.1.
#[must_use]
pub fn is_json(content_type: &str) -> bool {
    // A header that was set twice arrives as a list.
    let media = essence(content_type.split(',').next().unwrap_or_default()).to_ascii_lowercase();
    let subtype = media.strip_prefix("application/");
    subtype.is_some_and(|subtype| matches!(subtype, "json" | "json-rpc") || subtype.ends_with("+json"))
}

fn essence(media: &str) -> &str {
    media.split(';').next().unwrap_or_default().trim()
}

fn is_excluded(range: &str) -> bool {
    let mut parameters = range.split(';').filter_map(|parameter| parameter.trim().split_once('='));
    parameters.any(|(name, value)| name.eq_ignore_ascii_case("q") && value.parse() == Ok(0.0_f32))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accept_is_read_as_http_defines_it() {
        for (values, json, events) in [
            (&[][..], true, true),
            (&["*/*"], true, true),
            (&["Application/JSON;q=0.9,TEXT/Event-Stream"], true, true),
            (&["application/json", "text/*"], true, true),
            (&["application/json"], true, false),
            (&["text/event-stream"], false, true),
            (&["*/*, text/event-stream; Q=0.0"], true, false),
            (&["text/html"], false, false),
        ] {
            assert_eq!(Accept::read(values.iter().copied()), Accept { json, events }, "{values:?}");
        }
    }

    #[test]
    fn only_json_is_json() {
        for media in ["application/json", "APPLICATION/JSON ; charset=UTF-8", "application/vnd.mcp+json"] {
            assert!(is_json(media), "{media}");
        }
        for media in ["", "text/plain", "text/plain;a=,application/json", "application/jsonl"] {
            assert!(!is_json(media), "{media}");
        }
    }
}
