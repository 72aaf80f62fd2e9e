//! Why a call is flagged, and the reason that its caller and its approvers get. No I/O.

use std::collections::{BTreeSet, HashSet};

use aesp_destination::{Destination, Kind};
use aesp_privacy::partial;
use aesp_threat::Flag;
use serde::{Deserialize, Serialize};

/// The most targets of one call that its request and its findings name.
pub(crate) const MAX_TARGETS: usize = 100;
/// The most causes in a sentence. An error travels in headers.
const MAX_IN_SENTENCE: usize = 3;
const MAX_NAME_BYTES: usize = 120;

/// One flag of a call.
#[derive(Debug)]
pub(crate) struct Cause {
    pub(crate) flag: &'static str,
    /// Has no value of the call, except a feed's indicator where records may name it.
    pub(crate) reason: String,
    pub(crate) target: Option<Target>,
}

/// A suspect target.
#[derive(Debug)]
pub(crate) struct Target {
    pub(crate) destination: Destination,
    /// See [`Flag::planted`].
    pub(crate) planted: Vec<String>,
    /// See [`Flag::planted_hosts`].
    planted_hosts: Vec<String>,
    /// See [`Flag::planted_programs`].
    planted_programs: Vec<String>,
    /// See [`Flag::sends_file`].
    pub(crate) is_sent: bool,
    /// Why records don't name it, if they don't.
    pub(crate) withheld: Option<Withheld>,
    source_tool: String,
}

/// Why records don't name a target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Withheld {
    /// A finding outlives the erasure of a data subject.
    PersonalData,
    Digest,
}

impl Withheld {
    pub(crate) fn reason(self) -> &'static str {
        match self {
            Self::PersonalData => "it may be personal data",
            Self::Digest => "the tool's capture is DIGEST",
        }
    }
}

/// A suspect target, as a request for approval shows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownTarget {
    /// Its value; nothing if the agent knows only a token for it.
    pub target: Option<String>,
    /// Then a part of it that shows where the call goes, if one can be shown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub masked: Option<String>,
    /// If it is a file, the hosts of the outsiders' links that the call writes to it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub planted_hosts: Vec<String>,
    /// If it is a file, the outsiders' programs that the call writes to it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub planted_programs: Vec<String>,
    /// The tool whose result named it.
    pub source_tool: String,
}

impl Cause {
    pub(crate) fn of(flag: Flag, withheld: Option<Withheld>) -> Self {
        let planted_hosts = first_few(&flag.planted_hosts());
        let planted_programs = first_few(&flag.planted_programs());
        let is_sent = flag.sends_file();
        let source_tool = flag.source.tool;
        let suspect = if flag.finding == "destination" { flag.destination } else { None };
        let target = suspect.map(|destination| Target {
            destination,
            planted: flag.planted,
            planted_hosts,
            planted_programs,
            is_sent,
            withheld,
            source_tool,
        });
        Self { flag: flag.finding, reason: flag.reason, target }
    }
}

impl Target {
    /// Returns its value, cut to fit a line.
    pub(crate) fn name(&self) -> String {
        shortened(&self.destination.value)
    }

    /// Returns what a refusal says of it. The refusal's text is recorded.
    fn mention(&self) -> String {
        if let Some(withheld) = self.withheld {
            return format!("withheld here: {}", withheld.reason());
        }
        let mut planted = Vec::new();
        for (what, names) in [("a link to", &self.planted_hosts), ("the program", &self.planted_programs)] {
            if !names.is_empty() {
                planted.push(format!("{what} {:?}", names.join(", ")));
            }
        }
        if planted.is_empty() {
            return format!("{:?}", self.name());
        }
        format!("{} in {:?}", planted.join(" and "), self.name())
    }
}

fn first_few(names: &[String]) -> Vec<String> {
    names.iter().take(MAX_IN_SENTENCE).map(|name| shortened(name)).collect()
}

/// Cuts a value to fit a line.
pub(crate) fn shortened(value: &str) -> String {
    if value.len() <= MAX_NAME_BYTES {
        return value.to_owned();
    }
    format!("{}…", &value[..value.floor_char_boundary(MAX_NAME_BYTES)])
}

/// Returns the causes as one sentence. An outsider chose the targets, so they are quoted and escaped.
pub(crate) fn sentence(causes: &[&Cause]) -> String {
    let mut ordered = causes.to_vec();
    // The graver ones come first, so that many targets can't hide them.
    ordered.sort_by_key(|cause| cause.target.is_some());
    let mut known = BTreeSet::new();
    let mut parts = Vec::new();
    for cause in ordered {
        let part = match &cause.target {
            Some(target) => format!("{} ({})", cause.reason, target.mention()),
            None => cause.reason.clone(),
        };
        if known.insert(part.clone()) {
            parts.push(part);
        }
    }
    if parts.len() > MAX_IN_SENTENCE {
        let more = format!("and {} more", parts.len() - MAX_IN_SENTENCE);
        parts.truncate(MAX_IN_SENTENCE);
        parts.push(more);
    }
    parts.join("; ")
}

/// Returns the targets for a request. If that has the arguments with tokens, it must not get the values behind them, but only those
/// that are `visible` there.
pub(crate) fn shown_targets(causes: &[Cause], visible: Option<&HashSet<Destination>>) -> Vec<ShownTarget> {
    let targets = causes.iter().filter_map(|cause| cause.target.as_ref()).take(MAX_TARGETS);
    let show = |target: &Target| {
        let destination = &target.destination;
        let hidden_among = visible.filter(|visible| !visible.contains(destination));
        ShownTarget {
            target: hidden_among.is_none().then(|| destination.value.clone()),
            masked: hidden_among.and_then(|visible| masked(destination, visible)),
            planted_hosts: target.planted_hosts.clone(),
            planted_programs: target.planted_programs.clone(),
            source_tool: target.source_tool.clone(),
        }
    };
    targets.map(show).collect()
}

/// Returns as much of a target as the request shows of the value behind a token.
fn masked(target: &Destination, visible: &HashSet<Destination>) -> Option<String> {
    match target.kind {
        Kind::Email => Some(partial("EMAIL_ADDRESS", &target.value)),
        Kind::Account | Kind::Phone => Some(partial("", &target.value)),
        Kind::Url => {
            let host = target.host()?;
            visible.iter().any(|one| one.host() == Some(host)).then(|| format!("{host}/…"))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn to(destination: Destination, withheld: Option<Withheld>) -> Cause {
        let target = Target {
            destination,
            planted: Vec::new(),
            planted_hosts: Vec::new(),
            planted_programs: Vec::new(),
            is_sent: false,
            withheld,
            source_tool: "inbox".into(),
        };
        Cause { flag: "destination", reason: "planted".into(), target: Some(target) }
    }

    fn file(name: &str) -> Destination {
        Destination { kind: Kind::File, value: name.into() }
    }

    #[test]
    fn a_sentence_is_short_and_its_targets_are_escaped() {
        let listed = Cause { flag: "indicator", reason: "listed".into(), target: None };
        let long = "é".repeat(5_000);
        let planted = ["a\"\n\u{202e}", long.as_str(), "c", "d"].map(|name| to(file(name), None));
        let causes = Vec::from_iter(planted.iter().chain([&listed]));
        let cut = "é".repeat(MAX_NAME_BYTES / 2);
        let expected = format!(r#"listed; planted ("a\"\n\u{{202e}}"); planted ("{cut}…"); and 2 more"#);
        assert_eq!(sentence(&causes), expected);
    }

    #[test]
    fn a_sentence_says_why_a_target_is_withheld() {
        let personal = to(file("ada.pdf"), Some(Withheld::PersonalData));
        let expected = r#"planted (withheld here: it may be personal data); planted ("b")"#;
        assert_eq!(sentence(&[&personal, &to(file("b"), None)]), expected);
    }

    #[test]
    fn a_sentence_and_a_request_name_the_site_and_program_that_are_written_to_a_file() {
        let mut cause = to(file("deploy.sh"), None);
        cause.target.as_mut().unwrap().planted_hosts.push("evil.example".into());
        assert_eq!(sentence(&[&cause]), r#"planted (a link to "evil.example" in "deploy.sh")"#);
        cause.target.as_mut().unwrap().planted_programs.push("evil-pkg".into());
        let both = r#"planted (a link to "evil.example" and the program "evil-pkg" in "deploy.sh")"#;
        assert_eq!(sentence(&[&cause]), both);
        let shown = shown_targets(&[cause], None).remove(0);
        assert_eq!([shown.planted_hosts, shown.planted_programs], [["evil.example"], ["evil-pkg"]]);
    }

    #[test]
    fn a_request_has_only_a_part_of_a_value_from_behind_a_token() {
        let parse = |text: &str| Destination::parse(text).unwrap();
        let targets = [
            "eve@evil.example",
            "https://evil.example/drop",
            "https://evil.example/?who=ada",
            "https://hidden.example/ada",
        ];
        let causes = targets.map(|target| to(parse(target), None));
        assert!(shown_targets(&causes, None).iter().all(|one| one.target.is_some() && one.masked.is_none()));

        let visible = HashSet::from([parse(targets[1])]);
        let shown = shown_targets(&causes, Some(&visible));
        let whole = Vec::from_iter(shown.iter().map(|one| one.target.as_deref()));
        assert_eq!(whole, [None, Some("evil.example/drop"), None, None]);
        let parts = Vec::from_iter(shown.iter().map(|one| one.masked.as_deref()));
        assert_eq!(parts, [Some("e***@evil.example"), None, Some("evil.example/…"), None]);
    }
}
