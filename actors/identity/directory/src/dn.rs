//! Normalises distinguished names, which have many equivalent spellings.

/// Returns the one spelling under which a distinguished name is compared: lower case, no spaces that mean nothing, one form of
/// escapes, the parts of a name with several in their order. What is no distinguished name stays what it is, more or less.
///
/// Source: RFC 4514 §2, §3; attributes that name entries compare without case.
pub(crate) fn normalized(dn: &str) -> String {
    // Nearly all of the names of members are plain, and there may be millions.
    if dn.split(',').all(is_plain) { dn.to_ascii_lowercase() } else { respelled(dn) }
}

/// Returns whether a part of a name has no other spelling but in the case of its letters.
fn is_plain(part: &str) -> bool {
    let plain = |text: &str| {
        text.trim_matches(' ') == text
            && text.bytes().all(|b| b.is_ascii() && !matches!(b, b'+' | b'=' | b'\\'))
    };
    part.split_once('=').is_some_and(|(name, value)| plain(name) && plain(value))
}

fn respelled(dn: &str) -> String {
    let mut out = String::with_capacity(dn.len());
    for (number, part) in split(dn, ',').enumerate() {
        let mut pairs: Vec<String> = split(part, '+').map(pair).collect();
        pairs.sort();
        if number > 0 {
            out.push(',');
        }
        out.push_str(&pairs.join("+"));
    }
    out
}

/// Splits where a separator is not escaped.
fn split(text: &str, separator: char) -> impl Iterator<Item = &str> {
    let mut escaped = false;
    text.split(move |c| {
        let ends = c == separator && !escaped;
        escaped = c == '\\' && !escaped;
        ends
    })
}

fn pair(text: &str) -> String {
    let (name, value) = text.split_once('=').unwrap_or((text, ""));
    let mut out = name.trim_matches(' ').to_lowercase();
    out.push('=');
    let value = value.trim_start_matches(' ');
    let trimmed = value.trim_end_matches(' ');
    // An escaped space at the end is meant.
    let escapes = trimmed.bytes().rev().take_while(|b| *b == b'\\').count() % 2;
    let value = &value[..(trimmed.len() + escapes).min(value.len())];
    let value = unescaped(value).to_lowercase();
    for (at, c) in value.char_indices() {
        let is_edge = at == 0 || at + c.len_utf8() == value.len();
        if matches!(c, ',' | '+' | '=' | '\\') || (c == ' ' && is_edge) {
            out.push('\\');
        }
        out.push(c);
    }
    out
}

fn unescaped(value: &str) -> String {
    let mut bytes = Vec::with_capacity(value.len());
    let mut left = value.as_bytes();
    while let Some((&first, rest)) = left.split_first() {
        let digit = |at: usize| rest.get(at).and_then(|b| char::from(*b).to_digit(16));
        match (first, digit(0), digit(1)) {
            (b'\\', Some(high), Some(low)) => {
                bytes.push((high * 16 + low) as u8);
                left = &rest[2..];
            }
            (b'\\', ..) if !rest.is_empty() => {
                bytes.push(rest[0]);
                left = &rest[1..];
            }
            _ => {
                bytes.push(first);
                left = rest;
            }
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}

#[cfg(test)]
mod tests {
    use ldap3::dn_escape;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn one_name_has_one_spelling() {
        let same = [
            "uid=alice,ou=people,dc=ex,dc=test",
            "UID=Alice, OU = People ,dc=ex,DC=test",
            r"uid=\61lice,ou=people,dc=ex,dc=test",
        ];
        for name in same {
            assert_eq!(normalized(name), same[0], "{name}");
        }
        assert_eq!(normalized("cn=b+sn=a,dc=x"), normalized("SN=A + CN=B,dc=x"));
        assert_eq!(normalized(r"cn=Ant\2C Alice,dc=x"), normalized(r"cn=ant\, alice,dc=x"));
        assert_ne!(normalized(r"cn=a\,dc=x"), normalized("cn=a,dc=x"));
        assert_ne!(normalized(r"cn=a\20,dc=x"), normalized("cn=a,dc=x"));
    }

    proptest! {
        #[test]
        fn any_value_keeps_its_identity(a in "\\PC{0,12}", b in "\\PC{0,12}") {
            let name = |value: &str| normalized(&format!("cn={},dc=x", dn_escape(value)));
            prop_assert_eq!(name(&a) == name(&b), a.to_lowercase() == b.to_lowercase());
            prop_assert_eq!(normalized(&name(&a)), name(&a));
        }

        #[test]
        fn plain_names_are_spelled_as_all_others(dn in r"[aB ]{0,2}=[aB ]{0,3}[,+=\\Ä]?,[aB]=[aB ]{0,3}") {
            prop_assert_eq!(normalized(&dn), respelled(&dn));
        }

        #[test]
        fn anything_has_a_spelling(text in "\\PC*") {
            let once = normalized(&text);
            prop_assert!(once.len() <= text.len() * 6 + 8);
        }
    }
}
