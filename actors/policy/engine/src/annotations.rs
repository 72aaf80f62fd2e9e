//! The annotations that the Host acts on, and those that only look like one.

use aesp_proto::{choice, nearest};
use cedar_policy::{Effect, Policy};

const OBLIGATION: &str = "obligation";
const APPROVAL: &str = "approval";
const STEP_UP: &str = "step_up";
const ACTED_ON: [&str; 4] = [OBLIGATION, APPROVAL, STEP_UP, "reason"];

/// Returns the obligations of a permit. A misspelt annotation counts, since a permit without its obligation gives more than was meant.
/// The other annotations lift or explain a denial, so they count only as they are spelt.
pub(crate) fn obligations(policy: &Policy) -> impl Iterator<Item = &str> {
    policy.annotations().filter(|(key, _)| meant(key) == Some(OBLIGATION)).map(|(_, text)| text)
}

/// Returns a warning for each annotation that looks like one of the Host's and doesn't do what that does.
pub(crate) fn warnings(policy: &Policy) -> Vec<String> {
    policy.annotations().filter_map(|(key, _)| warning(policy, key)).collect()
}

/// Returns whether an obligation asks for masking.
pub(crate) fn is_mask(obligation: &str) -> bool {
    obligation.split_once(':').is_some_and(|(verb, _)| choice::matches(verb.trim(), "mask"))
}

fn warning(policy: &Policy, key: &str) -> Option<String> {
    let name = meant(key)?;
    let fault = match policy.effect() {
        Effect::Forbid if name == OBLIGATION => "does nothing on a forbid; put it on a permit".to_owned(),
        Effect::Permit if name != OBLIGATION => format!("does nothing on a permit; put @{name} on a forbid"),
        Effect::Permit if choice::matches(key, name) => return None,
        Effect::Permit => format!("is read as @{name}; write that, or choose another name"),
        Effect::Forbid if key != name => format!("does nothing; did you mean @{name}?"),
        Effect::Forbid if name == APPROVAL && policy.annotation(STEP_UP).is_some() => {
            format!("does nothing beside @{STEP_UP}; put each on a forbid of its own")
        }
        Effect::Forbid => return None,
    };
    Some(format!("the annotation @{key} {fault}"))
}

/// Returns the Host's annotation that `key` is, or is a slip for.
fn meant(key: &str) -> Option<&'static str> {
    if choice::matches(key, "mask") {
        return Some(OBLIGATION);
    }
    // By their distance alone, `region` and `mitigation` would be slips.
    let key = key.to_ascii_lowercase();
    if key == "region" {
        return None;
    }
    nearest(&key, &ACTED_ON).filter(|name| key.starts_with(&name[..1]) || key.ends_with(&name[2..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typos_are_distinguished_from_other_words() {
        for key in ["obligation", "OBLIGATION", "obligations", "olbigation", "obigation", "Mask"] {
            assert_eq!(meant(key), Some(OBLIGATION), "{key}");
        }
        assert_eq!(meant("aproval"), Some(APPROVAL));
        assert_eq!(meant("stepUp"), Some(STEP_UP));
        for key in ["id", "owner", "mitigation", "delegation", "region", "condition", "link_a"] {
            assert_eq!(meant(key), None, "{key}");
        }
    }
}
