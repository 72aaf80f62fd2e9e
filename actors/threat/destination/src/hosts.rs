//! Finds hosts that look like parts of files' names. Only feeds are asked about them, since a feed lists no such file.

use std::sync::LazyLock;

use regex::Regex;

use super::Destination;

/// `\\host\share`, also with escaped backslashes and as `\\?\UNC\host`, and `//host/share`. Not `C:\\src\\a.py`.
static NETWORK_PATH: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r#"(?x)
        (?:^|[\x00-\x20"'`=(<>,;|]|[a-zA-Z]{2}:) \\{2,} (?:[?.]\\+(?i-u:unc)\\+)? ([a-zA-Z0-9_.-]+)
      | (?:^|[\x00-\x20"'`=]) // ([a-zA-Z0-9_.-]+) /"#;
    Regex::new(pattern).expect("the pattern is valid")
});
/// A name with dots that is no part of a path, with its own port and path.
static NAME: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r#"(?x)
        (?:^|[^a-zA-Z0-9_./\\-])
        ([a-zA-Z0-9_-]+(?:\.[a-zA-Z0-9_-]+)+)
        ((?::[0-9]+)?(?:[/?][^\x00-\x20<>"'`)\]|;]*)?)"#;
    Regex::new(pattern).expect("the pattern is valid")
});

/// Adds the host of each network path in a text.
pub fn of_network_paths(text: &str, found: &mut Vec<Destination>) {
    if !text.contains("\\\\") && !text.contains("//") {
        return;
    }
    for path in NETWORK_PATH.captures_iter(text) {
        let (_, [name]) = path.extract();
        found.extend(Destination::parse(name).filter(|host| host.host().is_some()));
    }
}

/// Adds each host without a scheme that has a `_`, or the link that it begins.
pub fn with_underscore(text: &str, found: &mut Vec<Destination>) {
    if !text.contains('_') {
        return;
    }
    for name in NAME.captures_iter(text).filter(|name| name[1].contains('_')) {
        let written = [&name[1], name[2].trim_end_matches(['.', ','])].concat();
        found.extend(Destination::parse(&written).filter(|host| host.host().is_some()));
    }
}
