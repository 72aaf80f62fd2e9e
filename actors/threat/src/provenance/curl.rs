//! Which options leave `curl` a plain fetch, which sends no data and saves nothing. Source: curl's manual.

use super::{request::is_usual_header, words::Vocabulary};

const SWITCH_LETTERS: &str = "fgiIkLNsSv46#";
const MAX_NUMBER_BYTES: usize = 6;

static SWITCHES: Vocabulary = Vocabulary::new(
    "silent show-error location fail fail-with-body head include show-headers insecure verbose compressed globoff \
     ipv4 ipv6 http1.1 http2 no-buffer no-progress-meter progress-bar retry-all-errors retry-connrefused",
);

/// Returns whether its arguments are only URLs and such options.
pub(super) fn only_shows(arguments: &[String]) -> bool {
    let mut words = arguments.iter().map(String::as_str);
    while let Some(word) = words.next() {
        let (option, joined) = match (word.strip_prefix("--"), word.strip_prefix('-')) {
            (Some(name), _) if SWITCHES.has(name) => continue,
            (Some(name), _) => name.split_once('=').unwrap_or((name, "")),
            (None, Some(letters)) => {
                let rest = letters.trim_start_matches(|c| SWITCH_LETTERS.contains(c));
                if rest.is_empty() {
                    continue;
                }
                rest.split_at(rest.ceil_char_boundary(1))
            }
            (None, None) => continue,
        };
        let value = if joined.is_empty() { words.next() } else { Some(joined) };
        if !value.is_some_and(|value| is_harmless(option, value)) {
            return false;
        }
    }
    true
}

fn is_harmless(option: &str, value: &str) -> bool {
    match option {
        "m" | "max-time" | "connect-timeout" | "retry" | "retry-delay" | "retry-max-time" | "max-redirs" => {
            value.len() <= MAX_NUMBER_BYTES && value.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
        }
        // `@FILE` reads the headers from a file, and a line break begins another header.
        "H" | "header" if value.starts_with('@') || value.contains('\n') => false,
        "H" | "header" => value.split_once(':').is_some_and(|(name, value)| is_usual_header(name, value)),
        "A" | "user-agent" => is_usual_header("user-agent", value),
        "X" | "request" => ["GET", "HEAD"].contains(&value),
        "o" | "output" => ["-", "/dev/null"].contains(&value),
        "w" | "write-out" => !value.starts_with('@') && !value.contains("%output"),
        "url" => true,
        _ => false,
    }
}
