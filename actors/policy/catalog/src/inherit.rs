//! Carries what administrators set on a tool's current version into a newly imported one, so that no control lapses with the import.

use crate::{
    Contract, Effects, Error, Kind,
    contract::{SHAPE_TAG, SOURCE_TAG, UNITS_TAG},
    draft::check_tags,
    exposure::are_opposites,
    visible,
};

/// Returns an imported contract with the settings of an earlier version.
///
/// # Errors
/// [`Error::InvalidContract`] if the earlier version's tags don't fit the new one.
pub(crate) fn inherit(
    imported: &Contract,
    earlier: &Contract,
    timeout_given: bool,
) -> Result<Contract, Error> {
    let before = earlier.content();
    let mut content = imported.content().clone();
    // The server's definition is unchanged, so any difference is a reviewer's edit.
    if imported.source().is_some() && imported.source() == earlier.source() {
        content.description.clone_from(&before.description);
        content.parameters.clone_from(&before.parameters);
    }
    if imported.kind() == Kind::Tool {
        content.effects = stricter(content.effects, before.effects);
    }
    if !timeout_given {
        content.timeout_ms = before.timeout_ms;
    }
    content.risk = content.risk.max(before.risk);
    content.classification = before.classification;
    content.required_roles.clone_from(&before.required_roles);
    content.cost_micros = before.cost_micros;
    content.policy_visible = visible::inherited(earlier, &content.parameters);
    content.tags.extend(earlier.tags().iter().filter(|tag| is_kept(tag, imported.tags())).cloned());
    match check_tags(&content.tags, &content.parameters) {
        Err(Error::InvalidContract(reason)) => Err(Error::InvalidContract(format!(
            "it can't keep the tags of version {}: {reason}; write the new version with aesp tool create",
            earlier.version()
        ))),
        checked => checked.map(|()| Contract::new(content)),
    }
}

pub(crate) fn stricter(one: Effects, other: Effects) -> Effects {
    match one {
        Effects::ReadOnly => other,
        Effects::Idempotent if other == Effects::NonIdempotent => other,
        Effects::Idempotent | Effects::NonIdempotent => one,
    }
}

/// Returns whether an earlier version's tag goes to a new one: it is no fingerprint, and no imported tag takes its place.
fn is_kept(tag: &str, imported: &[String]) -> bool {
    let is_fingerprint = tag.starts_with(SOURCE_TAG) || tag.starts_with(SHAPE_TAG);
    let replaces = |new: &String| {
        new == tag
            || are_opposites(new, tag)
            || capped_unit(new).is_some_and(|unit| capped_unit(tag) == Some(unit))
    };
    !is_fingerprint && !imported.iter().any(replaces)
}

fn capped_unit(tag: &str) -> Option<&str> {
    tag.strip_prefix(UNITS_TAG)?.split('=').next()
}
