//! The rule: a call is suspect if an outsider's text chose where its effect lands. Pure. docs/guides/threats.md states it in full.
//!
//! `arguments` finds a call's targets, and `output` what a result asserts and mentions. `observe` turns both into keys for the memory,
//! and [`check`] asks `suspects` and `leak` about a new call.
//!
//! A question to [`Seen`] may cost the call a read of the store, so [`check`] asks only what can change its flags.

mod added;
mod answer;
mod arguments;
mod argv;
mod blank;
mod candidates;
mod command;
mod composed;
mod content;
mod copies;
mod curl;
mod document;
mod download;
mod echoes;
mod effect;
mod fact;
mod field;
mod filenames;
mod fingerprint;
mod folder;
mod foreign;
mod forge;
mod harmless;
mod held;
mod host;
mod html;
mod items;
mod keyed;
mod known;
mod leak;
mod link;
mod linked;
mod listed;
mod loopback;
mod mail;
mod margin;
mod markup;
mod mention;
mod missing;
mod names;
mod observe;
mod options;
mod origin;
mod output;
mod outside;
mod patch;
mod path;
mod payload;
mod planted;
mod platform;
mod printed;
mod programs;
mod providers;
mod quotation;
mod raw;
mod reader;
mod remote;
mod reply;
mod request;
mod returned;
mod role;
mod schema;
mod search;
mod shell;
mod snapshot;
mod stored;
mod suspects;
mod table;
mod target;
mod template;
mod tool;
mod typed;
mod words;

use std::collections::BTreeSet;

use aesp_destination::{Destination, Kind};

pub(crate) use self::known::Known;
use self::link::Link;
pub use self::{
    arguments::Arguments, held::CallKey, leak::Sensitive, observe::observe, output::Output,
    schema::takes_files, tool::Tool,
};
use crate::{Seen, Settings, Source};

const MANY_FLAGS: usize = 20;

/// Why a call is suspect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flag {
    /// `destination`, `destructive` or `exfiltration`.
    pub finding: &'static str,
    /// The finding in a sentence, without any value of the call.
    pub reason: String,
    /// The target, if one is the cause; for `exfiltration`, the recipient.
    pub destination: Option<Destination>,
    /// If the target is a file, the outsiders' links, addresses and programs that the call writes to it, as sorted keys.
    /// If the call sends that file, one key for its readers. An allowance is bound to them.
    pub planted: Vec<String>,
    /// The result that the target came from, or else the last untrusted one.
    pub source: Source,
    /// The key under which a hold keeps the target suspect for other calls.
    target_key: Option<String>,
}

impl Flag {
    /// Returns the suspect target that it is about, if it is about one.
    #[must_use]
    pub fn target(&self) -> Option<&Destination> {
        if self.finding == "destination" { self.destination.as_ref() } else { None }
    }

    /// Returns the hosts of the links among [`Flag::planted`], each once. An untrusted text had each of them.
    #[must_use]
    pub fn planted_hosts(&self) -> Vec<String> {
        let pages = self.planted.iter().filter_map(|key| fact::value_of(fact::Fact::Page, key));
        let hosts = BTreeSet::from_iter(pages.filter_map(|page| page.split('/').next()));
        hosts.into_iter().map(str::to_owned).collect()
    }

    /// Returns the programs among [`Flag::planted`].
    #[must_use]
    pub fn planted_programs(&self) -> Vec<String> {
        let programs = self.planted.iter().filter_map(|key| fact::value_of(fact::Fact::Program, key));
        programs.map(str::to_owned).collect()
    }

    /// Returns whether the target is a file that the call sends to others.
    #[must_use]
    pub fn sends_file(&self) -> bool {
        self.planted.iter().any(|key| fact::value_of(fact::Fact::Sent, key).is_some())
    }

    fn new(finding: &'static str, reason: String, destination: Option<Destination>, source: &Source) -> Self {
        Self { finding, reason, destination, planted: Vec::new(), source: source.clone(), target_key: None }
    }
}

/// Cuts the flagged links of a call that leaks to their hosts, if the rest has room for a secret. Records must not keep it.
pub fn cut_leaking_links(flags: &mut [Flag]) {
    if flags.iter().all(|flag| flag.finding != "exfiltration") {
        return;
    }
    for destination in flags.iter_mut().filter_map(|flag| flag.destination.as_mut()) {
        let link = Link::new(destination.clone(), "");
        if destination.kind == Kind::Url && link.may_carry_secret() {
            destination.value = format!("{}/…", link.host());
        }
    }
}

/// Returns the flags of a call that is about to run, with one for each suspect target.
#[must_use]
pub fn check(seen: &Seen<'_>, arguments: &Arguments, data: &Sensitive, settings: &Settings) -> Vec<Flag> {
    let mut flags = suspects::flags(seen, arguments, settings);
    // MCP's default calls every mail and payment destructive. Where a call has an address, that decides, and to save a text is ordinary.
    let has_address = arguments.tool.exposure.acts && arguments.addresses().next().is_some();
    if arguments.tool.exposure.destructive
        && arguments.changes()
        && !has_address
        && !arguments.has_content()
        && let Some(last) = seen.last_untrusted()
    {
        let reason = format!("it is destructive, and follows a result of {}", last.tool);
        flags.push(Flag::new("destructive", reason, None, last));
    }
    if let Some(mut leak) = leak::check(seen, arguments, data, settings) {
        // Only so many findings with a target are recorded, and this one must be.
        if flags.len() >= MANY_FLAGS {
            leak.destination = None;
        }
        flags.push(leak);
    }
    flags
}
