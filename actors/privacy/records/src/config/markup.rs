//! What decorates keys and values: quotes, Markdown's emphasis, a terminal's colours.

const STYLE: &str = "\x1b[";
const CLOSING_TAGS: [&str; 2] = ["</b>", "</strong>"];

/// Returns at most so many bytes before an offset, and none before `floor`.
pub(super) fn before(text: &str, floor: usize, at: usize, bytes: usize) -> &str {
    &text[text.ceil_char_boundary(at.saturating_sub(bytes)).max(floor)..at]
}

/// Returns at most so many bytes from an offset on.
pub(super) fn after(text: &str, at: usize, bytes: usize) -> &str {
    &text[at..text.floor_char_boundary(at + bytes)]
}

/// Returns whether a text ends with ASCII letters in any case.
pub(super) fn ends_with(text: &str, ending: &str) -> bool {
    let start = text.len().saturating_sub(ending.len());
    text.as_bytes()[start..].eq_ignore_ascii_case(ending.as_bytes())
}

pub(super) fn is_space(sign: char) -> bool {
    matches!(sign, ' ' | '\t' | '\u{a0}' | '\u{202f}' | '\u{3000}')
}

fn is_style_parameter(sign: char) -> bool {
    sign.is_ascii_digit() || sign == ';'
}

/// Removes the control sequences that set a terminal's colours from the beginning of a text.
pub(super) fn trim_start_styles(mut text: &str) -> &str {
    while let Some(rest) = text.strip_prefix(STYLE).and_then(style_rest) {
        text = rest;
    }
    text
}

/// Removes them from its end.
pub(super) fn trim_end_styles(mut text: &str) -> &str {
    while let Some(rest) = text.strip_suffix(['m', 'K']).and_then(style_start) {
        text = rest;
    }
    text
}

fn style_rest(text: &str) -> Option<&str> {
    text.trim_start_matches(is_style_parameter).strip_prefix(['m', 'K'])
}

fn style_start(text: &str) -> Option<&str> {
    text.trim_end_matches(is_style_parameter).strip_suffix(STYLE)
}

/// Removes from a key the rest of an escape that begins before it, such as the `n` of `\n`.
pub(super) fn trim_escape<'t>(before: &str, key: &'t str) -> &'t str {
    let rest = if before.ends_with('\\') {
        key.strip_prefix(['n', 'r', 't'])
    } else {
        style_start(before).and_then(|_| style_rest(key))
    };
    rest.unwrap_or(key)
}

/// Removes what stands between a key and its sign.
pub(super) fn trim_closers(mut text: &str) -> &str {
    let is_closer = |sign| {
        is_space(sign)
            || matches!(sign, '"' | '\'' | '`' | '\\' | '*' | '_' | ']' | '】' | '.' | '#' | '?' | '+')
    };
    loop {
        let rest = trim_end_styles(text.trim_end_matches(is_closer));
        let rest = CLOSING_TAGS.iter().find_map(|tag| rest.strip_suffix(tag)).unwrap_or(rest);
        if rest.len() == text.len() {
            return text;
        }
        text = rest;
    }
}

/// Removes what opens a key from the end of the text before it.
pub(super) fn trim_openers(text: &str) -> &str {
    let text = trim_end_styles(text);
    let text = text.strip_suffix("<b>").or(text.strip_suffix("<strong>")).unwrap_or(text);
    text.trim_end_matches(['"', '\'', '`', '\\', '*', '_', '-', '$', '(', '[', '{'])
}

/// Removes what stands between a sign and its value.
pub(super) fn trim_to_value(text: &str) -> &str {
    let text = trim_start_styles(text);
    let text = CLOSING_TAGS.iter().find_map(|tag| text.strip_prefix(tag)).unwrap_or(text);
    let emphasised = text.trim_start_matches(['*', '_']);
    let closes_emphasis =
        text.len() - emphasised.len() <= 3 && emphasised.chars().next().is_none_or(is_space);
    let text = if closes_emphasis { emphasised } else { text };
    trim_start_styles(text.trim_start_matches(is_space))
}
