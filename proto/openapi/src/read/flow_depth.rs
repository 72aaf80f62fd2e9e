//! Bounds how deeply the brackets of a YAML text nest, before it is parsed. The parser's time for each token grows with that depth,
//! and it applies its own limit only when it has read everything.
//!
//! Whether a bracket opens a collection or is text depends on indentation. So each is taken to open one, and the text after it is read by the
//! rules of flow collections. Of the readings that are in the same state only the deepest matters, which keeps this linear.

/// Where in a flow collection a reading is.
#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Between,
    Plain,
    AfterBlank,
    AfterColon,
    SingleQuoted,
    DoubleQuoted,
    Escaped,
    Comment,
    Anchor,
    Tag,
}

const STATES: [State; 10] = [
    State::Between,
    State::Plain,
    State::AfterBlank,
    State::AfterColon,
    State::SingleQuoted,
    State::DoubleQuoted,
    State::Escaped,
    State::Comment,
    State::Anchor,
    State::Tag,
];

/// Returns an upper bound of the depth of flow collections.
pub(super) fn upper_bound(yaml: &str) -> usize {
    let mut depths = [0; STATES.len()];
    let mut deepest = 0;
    for character in yaml.chars() {
        let opens = matches!(character, '[' | '{');
        if !opens && depths == [0; STATES.len()] {
            continue;
        }
        let mut next = [0; STATES.len()];
        next[State::Between as usize] = usize::from(opens);
        for (state, depth) in STATES.into_iter().zip(depths).filter(|(_, depth)| *depth > 0) {
            let (after, depth) = step(state, depth, character);
            next[after as usize] = next[after as usize].max(depth);
            // A tag may hold commas and brackets, or end at one.
            if state == State::Tag && matches!(character, ',' | '[' | ']' | '{' | '}') {
                let (after, depth) = step(State::Between, depth, character);
                next[after as usize] = next[after as usize].max(depth);
            }
        }
        depths = next;
        deepest = deepest.max(depths[State::Between as usize]);
    }
    deepest
}

/// Returns the state and the depth after a character.
fn step(state: State, depth: usize, character: char) -> (State, usize) {
    let is_break = matches!(character, '\n' | '\r' | '\u{85}' | '\u{2028}' | '\u{2029}');
    let is_blank = is_break || matches!(character, ' ' | '\t');
    let after = match (state, character) {
        (State::SingleQuoted, '\'') | (State::DoubleQuoted, '"') => State::Between,
        (State::DoubleQuoted, '\\') => State::Escaped,
        (State::Escaped, _) => State::DoubleQuoted,
        (State::Comment, _) if is_break => State::Between,
        (State::Tag | State::AfterColon | State::Anchor | State::Between, _) if is_blank => State::Between,
        (State::SingleQuoted | State::DoubleQuoted | State::Comment | State::Tag, _) => state,
        (_, '[' | '{') => return (State::Between, depth + 1),
        (_, ']' | '}') => return (State::Between, depth - 1),
        (_, ',') | (State::Between | State::Anchor, ':' | '?' | '\u{feff}') => State::Between,
        (State::Between | State::AfterBlank, '#') => State::Comment,
        (State::Between, '\'') => State::SingleQuoted,
        (State::Between, '"') => State::DoubleQuoted,
        (State::Between, '!') => State::Tag,
        (State::Between, '&' | '*') | (State::Anchor, _) => State::Anchor,
        (_, ':') => State::AfterColon,
        _ if is_blank => State::AfterBlank,
        _ => State::Plain,
    };
    (after, depth)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bracket_in_text_closes_nothing() {
        for level in
            ["[", "{a: ", "[\"]\",", "['}',", "[ # ]\n", "[\"\\\"]\",", "[it's,", "[&a \"]\",", "[!<]> a,"]
        {
            assert!(upper_bound(&format!("a: {}", level.repeat(100))) >= 100, "{level}");
        }
    }

    #[test]
    fn ordinary_text_adds_no_depth() {
        let lines = "a: [\"x\", 'y']\nb: {$ref: '#/c'}\nc: It's [here](#d) for {owner}\nd: '^[^\"]+$'\n";
        assert!(upper_bound(&lines.repeat(1_000)) < 5);
    }
}
