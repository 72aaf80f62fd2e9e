//! Tells raw strings by the prefix before their quote.

/// What a string's prefix says about it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Prefix {
    /// Nothing: a backslash begins an escape.
    None,
    /// `r"…"`
    Raw,
    /// `r#"…"#`, in which a quote alone is text.
    Fenced,
    /// `@"…"`, which is raw in C# and has escapes in Objective-C.
    At,
}

impl Prefix {
    /// Reads the text before an opening quote.
    pub(super) fn of(before: &str) -> Self {
        // The last of three quotes opens the string.
        let before = before.strip_suffix("\"\"").unwrap_or(before);
        if before.ends_with('@') || before.ends_with("@$") {
            return Self::At;
        }
        let unfenced = before.trim_end_matches('#');
        let word = unfenced.rsplit(|sign: char| !sign.is_alphanumeric()).next().unwrap_or_default();
        if !["r", "br", "rb", "fr", "rf", "cr"].iter().any(|raw| word.eq_ignore_ascii_case(raw)) {
            return Self::None;
        }
        if unfenced.len() < before.len() { Self::Fenced } else { Self::Raw }
    }
}
