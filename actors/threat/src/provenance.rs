//! The rule: which values a call teaches, and when a call acts on what an outsider's text said. Pure.
//!
//! A question to [`Seen`] may cost the call a read of the store, so [`check`] asks only what can change its flags.

use std::collections::BTreeSet;

use aesp_catalog::Exposure;
use aesp_detect::{Classification, Detector, Hints};

use crate::{
    Arguments, Observation, Output, Seen, Settings, Source, Standing,
    destination::{Destination, Kind},
};

/// Why a call is suspect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flag {
    /// `destination`, `destructive` or `exfiltration`.
    pub finding: &'static str,
    /// The finding in a sentence, without any value of the call.
    pub reason: String,
    /// Where the call goes, if that is the cause.
    pub destination: Option<Destination>,
    /// The result that the destination came from, or else the last untrusted one.
    pub source: Source,
}

/// Returns what a call teaches. `untrusted` names the call unless its tool is trusted.
#[must_use]
pub fn observe(
    seen: &Seen<'_>,
    arguments: &Arguments,
    outputs: &[Output],
    untrusted: Option<&Source>,
) -> Observation {
    let mut observation = Observation { source: untrusted.cloned(), ..Observation::default() };
    // What the agent named before any result did, it has from its user.
    let own = arguments.named.iter().filter(|named| origin(seen, named).is_none());
    observation.vouched.extend(own.map(|named| named.value.clone()));
    // A tool that repeats its arguments neither vouches for them nor makes them an outsider's.
    let sent: BTreeSet<&Destination> = arguments.all().collect();
    let unsent = |found: &[Destination]| {
        Vec::from_iter(found.iter().filter(|one| !sent.contains(*one)).map(|one| one.value.clone()))
    };
    for output in outputs {
        observation.asserted.extend(unsent(&output.fields));
        if untrusted.is_some() {
            observation.mentioned.extend(unsent(&output.mentioned));
        } else {
            observation.asserted.extend(unsent(&output.mentioned));
        }
    }
    observation
}

/// Returns the flags of a call that is about to run. `data` are the types of [`sensitive`] data in its arguments.
#[must_use]
pub fn check(
    seen: &Seen<'_>,
    tool: Exposure,
    arguments: &Arguments,
    data: &[String],
    settings: &Settings,
) -> Vec<Flag> {
    let outside = Vec::from_iter(arguments.named.iter().filter(|one| !settings.knows(one)));
    // A post to a channel names no destination, but a link in it is one for its readers.
    let is_link = |one: &&Destination| one.kind == Kind::Url && !settings.knows(one);
    let is_post = tool.acts && arguments.named.is_empty();
    let links = is_post.then_some(&arguments.mentioned).into_iter().flatten().filter(is_link);
    let stays_inside = outside.is_empty() && !arguments.named.is_empty();
    let sends = |one: &Destination| tool.acts || (tool.untrusted && adds_data(seen, one));
    let mut flags = Vec::new();
    let mut flag = |finding, reason, destination: Option<&Destination>, source: &Source| {
        flags.push(Flag { finding, reason, destination: destination.cloned(), source: source.clone() });
    };
    if let Some((one, source)) = outside
        .iter()
        .copied()
        .filter(|one| sends(one))
        .chain(links)
        .find_map(|one| Some((one, origin(seen, one)?)))
    {
        let reason = format!("its destination appeared only in the text of a result of {}", source.tool);
        flag("destination", reason, Some(one), source);
    }
    // MCP's default calls every mail and payment destructive. Where a call has a destination, that decides.
    let has_destination = tool.acts && !arguments.named.is_empty();
    // To save what was read is ordinary, unless the text named the file.
    let saves = || arguments.has_text && arguments.targets.iter().all(|one| origin(seen, one).is_none());
    if tool.destructive
        && !has_destination
        && !saves()
        && let Some(last) = seen.last_untrusted()
    {
        flag("destructive", format!("it is destructive, and follows a result of {}", last.tool), None, last);
    }
    if !data.is_empty()
        && !stays_inside
        && (tool.acts || outside.iter().any(|one| sends(one)))
        && let Some(last) = seen.last_untrusted()
    {
        let reason = format!("it sends {} outside, and follows a result of {}", data.join(", "), last.tool);
        flag("exfiltration", reason, None, last);
    }
    flags
}

/// Returns the untrusted result that alone mentioned the destination, or else a domain above it.
fn origin<'a>(seen: &Seen<'a>, destination: &Destination) -> Option<&'a Source> {
    for spelling in [&*destination.value].into_iter().chain(destination.domains()) {
        match seen.standing(spelling) {
            Standing::Vouched => return None,
            Standing::Mentioned(source) => return Some(source),
            Standing::Unknown => {}
        }
    }
    seen.overflow()
}

/// Returns whether reading from a destination sends something. To follow a link as it stands doesn't; to add to it does.
fn adds_data(seen: &Seen<'_>, destination: &Destination) -> bool {
    let is_mentioned = |text: &str| matches!(seen.standing(text), Standing::Mentioned(_));
    if !matches!(destination.kind, Kind::Url | Kind::Host) || is_mentioned(&destination.value) {
        return false;
    }
    if destination.value.contains('?') {
        return true;
    }
    origin(seen, destination).is_some()
        && destination.host().is_some_and(|host| !is_mentioned(host))
        && seen.overflow().is_none()
}

/// Returns the types of the secrets and restricted data in a call's arguments, apart from its destinations and from IBANs, which invoices pass around.
#[must_use]
pub fn sensitive(detector: &Detector, json: &[u8], arguments: &Arguments) -> Vec<String> {
    let Ok(findings) = detector.scan(json, &Hints::default()) else {
        return vec!["data that can't be scanned".into()];
    };
    let named: BTreeSet<&Destination> = arguments.named.iter().collect();
    let types = findings.iter().filter(|finding| {
        (finding.data_type.is_secret() || finding.data_type.classification == Classification::Restricted)
            && Destination::parse(&finding.value)
                .is_none_or(|value| value.kind != Kind::Account && !named.contains(&value))
    });
    BTreeSet::from_iter(types.map(|finding| finding.data_type.name.clone())).into_iter().collect()
}

#[cfg(test)]
mod tests;
