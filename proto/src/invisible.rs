//! Characters that a reader can't see, and the emoji that are made with some of them.

const JOINER: char = '\u{200d}';
/// They choose between an emoji's plain and coloured form.
const SELECTORS: [char; 2] = ['\u{fe0e}', '\u{fe0f}'];
const KEYCAP: &str = "\u{fe0f}\u{20e3}";
/// England, Scotland and Wales. Other tags after a flag can spell any text.
const FLAGS: [&str; 3] = [
    "🏴\u{e0067}\u{e0062}\u{e0065}\u{e006e}\u{e0067}\u{e007f}",
    "🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}",
    "🏴\u{e0067}\u{e0062}\u{e0077}\u{e006c}\u{e0073}\u{e007f}",
];

/// Returns whether a character has Unicode's property `Default_Ignorable_Code_Point`, or is blank without being a space.
pub(crate) fn is_invisible(c: char) -> bool {
    let is_ignorable = matches!(
        u32::from(c),
        0xad | 0x34f | 0x61c | 0x115f..=0x1160 | 0x17b4..=0x17b5 | 0x180b..=0x180f | 0x200b..=0x200f | 0x202a..=0x202e | 0x2060..=0x206f | 0x3164 | 0xfe00..=0xfe0f | 0xfeff | 0xffa0 | 0xfff0..=0xfff8 | 0x1bca0..=0x1bca3 | 0x1d173..=0x1d17a | 0xe0000..=0xe0fff
    );
    is_ignorable || matches!(u32::from(c), 0x2028..=0x2029 | 0x2800 | 0xfff9..=0xfffc | 0x1d159)
}

/// Returns the emoji that a text begins with. Of several that are joined, it returns the first with its joiner.
pub(crate) fn emoji_at_start(text: &str) -> Option<&str> {
    if let Some(after) = text.strip_prefix(|c: char| matches!(c, '0'..='9' | '#' | '*')) {
        let rest = after.strip_prefix(KEYCAP)?;
        return Some(&text[..text.len() - rest.len()]);
    }
    let after = text.strip_prefix(is_pictograph)?;
    if let Some(flag) = FLAGS.into_iter().find(|flag| text.starts_with(*flag)) {
        return Some(flag);
    }
    let after = after.strip_prefix(SELECTORS).unwrap_or(after);
    let joined = after.strip_prefix(JOINER).filter(|next| next.starts_with(is_pictograph));
    let rest = joined.unwrap_or(after);
    Some(&text[..text.len() - rest.len()])
}

/// Returns whether a character lies in one of the ranges that hold emoji and skin tones.
fn is_pictograph(c: char) -> bool {
    matches!(
        u32::from(c),
        0xa9 | 0xae | 0x203c | 0x2049 | 0x2122 | 0x2139 | 0x2194..=0x21aa | 0x231a..=0x23ff | 0x24c2 | 0x25aa..=0x27bf | 0x2934..=0x2935 | 0x2b05..=0x2b55 | 0x3030 | 0x303d | 0x3297 | 0x3299 | 0x1f000..=0x1faff
    )
}
