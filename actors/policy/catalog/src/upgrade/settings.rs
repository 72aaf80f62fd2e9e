//! Describes how two versions differ in what administrators and a server's definition set.

use crate::{
    Contract,
    contract::{SHAPE_TAG, SOURCE_TAG},
};

/// Returns a sentence for each setting that differs.
pub(super) fn differences(before: &Contract, next: &Contract) -> Vec<String> {
    let pairs = settings(before).into_iter().zip(settings(next));
    let changed = pairs.filter(|(was, is)| was != is);
    changed.map(|((name, was), (_, is))| format!("{name} was {was}, is {is}")).collect()
}

fn settings(contract: &Contract) -> [(&'static str, String); 11] {
    let traits = contract.traits().cloned().unwrap_or_default();
    let is_fingerprint = |tag: &str| tag.starts_with(SOURCE_TAG) || tag.starts_with(SHAPE_TAG);
    let tags = contract.tags().iter().filter(|tag| !is_fingerprint(tag));
    let recorded = contract.policy_visible().iter().filter(|argument| !argument.redacted);
    let credential = Some(&traits.credential).filter(|name| !name.is_empty());
    [
        ("the caller's credential", list(credential)),
        ("what it may ask its caller", list(traits.may_ask.iter().map(|asking| asking.as_str()))),
        ("the timeout", format!("{:?}", contract.timeout())),
        ("its effect", contract.effects().as_str().to_owned()),
        ("the risk", contract.risk().as_str().to_owned()),
        ("the classification", contract.classification().as_str().to_owned()),
        ("the list of required roles", list(contract.required_roles())),
        ("the list of tags", list(tags)),
        ("the list of recorded arguments", list(recorded.map(|argument| &argument.path))),
        ("the cost in millionths", list(contract.cost_micros())),
        ("the list of tenants", list(contract.offered_to())),
    ]
}

fn list(items: impl IntoIterator<Item = impl ToString>) -> String {
    let mut texts: Vec<_> = items.into_iter().map(|item| format!("{:?}", item.to_string())).collect();
    texts.sort();
    if texts.is_empty() { "none".to_owned() } else { texts.join(", ") }
}
