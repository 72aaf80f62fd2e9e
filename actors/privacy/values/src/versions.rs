//! Distinguishes IPv4 addresses from versions, section numbers and object identifiers, which have the same form.

use std::net::Ipv4Addr;

use aesp_decode::words::run_start;

/// Versions and sections rarely count higher. Only 1 address in 5,000 has four such numbers.
const LOW: u8 = 30;
/// The first arcs of the object identifiers that certificates and ciphers use.
const OBJECT_IDENTIFIERS: [&str; 5] = ["1.2.", "1.3.", "2.5.", "2.16.", "2.23."];
/// The beginnings of the words that announce an address.
#[rustfmt::skip]
const NETWORK_WORDS: [&str; 24] = [
    "ip", "host", "addr", "server", "client", "dns", "nameserver", "gateway", "proxy", "peer", "remote", "from", "src", "dst", "ping",
    "connect", "login", "logged", "ssh", "inet", "resolv", "forwarded", "banned", "blocked",
];
const CONTEXT_BYTES: usize = 40;

/// Returns whether the four dotted numbers between two offsets are no address. `names_version` tests the word before them.
pub fn is_version(text: &str, start: usize, end: usize, names_version: impl Fn(&[u8]) -> bool) -> bool {
    let value = &text[start..end];
    let Ok(address) = value.parse::<Ipv4Addr>() else { return false };
    let octets = address.octets();
    let before = &text.as_bytes()[start.saturating_sub(CONTEXT_BYTES)..start];
    let after = &text.as_bytes()[end..];
    let word_end = run_start(before, before.len(), 4, |byte| b" :=\"'(-_#>!".contains(&byte));
    let word =
        &before[run_start(before, word_end, CONTEXT_BYTES, |byte| byte.is_ascii_alphabetic())..word_end];
    if is_network_word(word) {
        return false;
    }
    // A DHCP client also releases 192.0.2.7.
    let is_named = names_version(word) && (octets[0] < 192 || word.ends_with(b"ersion"));
    let is_product = matches!(before, [.., b'a'..=b'z' | b'A'..=b'Z', b'/']) && value.ends_with(".0.0");
    let is_required = ["==", "~=", ">=", "<=", "(>= ", "(<= ", "(= ", "§", "§ "]
        .iter()
        .any(|sign| before.ends_with(sign.as_bytes()))
        && octets[0] < 100;
    if is_named || is_product || is_required || word.ends_with(b"ObjectIdentifier") {
        return true;
    }
    // 10.0.0.0/8 is the commonest private network.
    if octets[0] > LOW || octets[0] == 10 || octets[1] > LOW || is_used_as_address(before, after) {
        return false;
    }
    let has_prefix = matches!(before, [.., b'a'..=b'z' | b'A'..=b'Z', b'-' | b'_'] | [.., b'>' | b'<', b'='] | [.., b'^' | b'~']);
    let has_suffix = matches!(after, [b'-' | b'_' | b'+', b'a'..=b'z' | b'A'..=b'Z', ..]);
    if has_prefix || has_suffix {
        return true;
    }
    let is_object_identifier =
        OBJECT_IDENTIFIERS.iter().any(|arcs| value.starts_with(arcs)) && value != "1.2.3.4";
    let is_resolver = octets[0] == octets[1] && octets[2] == octets[3];
    let is_section =
        octets.iter().all(|octet| *octet <= LOW) && !is_resolver && value.len() < text.trim_ascii().len();
    let line = before.rsplit(|byte| *byte == b'\n').next().unwrap_or_default();
    (is_object_identifier || is_section)
        && !line.split(|byte| !byte.is_ascii_alphabetic()).any(is_network_word)
}

fn is_network_word(word: &[u8]) -> bool {
    let begins_with = |known: &&str| {
        word.get(..known.len()).is_some_and(|part| part.eq_ignore_ascii_case(known.as_bytes()))
    };
    NETWORK_WORDS.iter().any(begins_with) && !word.ends_with(b"ersion")
}

/// Returns whether the numbers are a URL's host, have a port or prefix length, or begin the line of an access log.
fn is_used_as_address(before: &[u8], after: &[u8]) -> bool {
    before.ends_with(b"://") || matches!(after, [b':' | b'/', b'0'..=b'9', ..] | [b' ', b'-', b' ', b'-', ..])
}
