//! The packages that a runner such as `npx` fetches and starts, as configuration files give them.

/// Unlike `install`, they are no words of a sentence.
const RUNNERS: [&str; 6] = ["npx", "uvx", "bunx", "dlx", "pipx", "pnpx"];
/// How far after `args` the package begins at most.
const MAX_DISTANCE: usize = 400;

/// Calls `found` with the first operand of each list `args`, if the text has a runner. The list may be JSON, YAML or TOML, on any number of lines.
pub(super) fn in_lists(text: &str, found: &mut impl FnMut(&str)) {
    if !text.contains("args") || !RUNNERS.iter().any(|runner| text.contains(runner)) {
        return;
    }
    for (start, key) in text.match_indices("args") {
        let end = start + key.len();
        let rest =
            text[end..text.floor_char_boundary(end + MAX_DISTANCE)].trim_start_matches(['"', '\'', ' ']);
        if let Some(list) = rest.strip_prefix([':', '='])
            && let Some(package) = first_operand(list)
        {
            found(package);
        }
    }
}

fn first_operand(list: &str) -> Option<&str> {
    let items = list.split(']').next()?;
    let mut words = items.split(|c: char| c.is_whitespace() || "[\"',".contains(c));
    // On Windows, `cmd /c` starts the runner.
    let is_lead =
        |word: &str| word.starts_with('-') || ["", "/c", "run"].contains(&word) || RUNNERS.contains(&word);
    words.find(|word| !is_lead(word))
}

/// Returns a package's name in lower case, without a version such as `@latest` or `==1.2`.
pub(super) fn name(package: &str) -> String {
    let version = package.match_indices(['@', '=']).map(|(at, _)| at).find(|at| *at > 0);
    package[..version.unwrap_or(package.len())].to_lowercase()
}
