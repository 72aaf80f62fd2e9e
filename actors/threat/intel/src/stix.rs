//! Reads the indicators of STIX bundles and TAXII envelopes, and keeps the newest version of each.
//!
//! Source: STIX 2.1 §3.6 (versions) and §4.7 (indicators); TAXII 2.1 §3.7 (envelopes).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::{
    conjunction::Joint,
    entry::Entry,
    pattern,
    reading::Reading,
    set::{ALWAYS, MAX_INDICATORS, NEVER, Validity},
    text::{decode, quote, time},
};

pub(super) const TAXII_PAGE: &str =
    "it is one page of a TAXII collection; set `kind = \"taxii\"` and the collection's `url`";

/// A bundle or an envelope.
#[derive(Deserialize)]
struct Document<'a> {
    #[serde(rename = "type")]
    kind: Option<String>,
    #[serde(borrow)]
    objects: Option<Vec<&'a RawValue>>,
    more: Option<bool>,
    next: Option<String>,
}

/// What a document says beside its objects.
pub(super) struct Page {
    /// Whether it is recognisably STIX. An empty envelope isn't: it may be `{}`.
    pub(super) is_stix: bool,
    pub(super) more: bool,
    pub(super) next: Option<String>,
}

/// What every object has.
#[derive(Deserialize)]
struct Head {
    #[serde(rename = "type")]
    kind: String,
    id: String,
}

#[derive(Default, Serialize, Deserialize)]
struct Version {
    modified: Option<String>,
    revoked: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    indicator_types: Option<Vec<String>>,
    /// STIX 2.0 has the types here, and MISP the name of an object.
    #[serde(skip_serializing_if = "Option::is_none")]
    labels: Option<Vec<String>>,
    pattern: Option<String>,
    pattern_type: Option<String>,
    valid_from: Option<String>,
    valid_until: Option<String>,
}

/// The newest version of each indicator, by id.
#[derive(Default)]
pub(super) struct Objects(BTreeMap<String, Version>);

pub(super) fn read(document: &[u8], reading: &mut Reading) -> Result<(), String> {
    let mut objects = Objects::default();
    let page = objects.add(document)?;
    if page.more {
        return Err(TAXII_PAGE.to_owned());
    }
    if !page.is_stix {
        return Err(format!("it is JSON, but not a STIX bundle: {}", quote(&decode(document))));
    }
    for (id, version) in objects.0 {
        let language = version.pattern_type.as_deref().unwrap_or("stix");
        let is_stix = language.to_ascii_lowercase().starts_with("stix");
        match (version.validity(), &version.pattern) {
            _ if !is_stix => reading.add(Entry::Other, &ALWAYS, &format_args!("{language} {id}"))?,
            (Some(valid), Some(text)) => {
                for entry in pattern::entries(text, version.joint()) {
                    reading.add(entry, &valid, text)?;
                }
            }
            (valid, _) => {
                let entry = Entry::Skipped("lacks a pattern, or has a malformed field");
                reading.add(entry, &valid.unwrap_or(ALWAYS), &id)?;
            }
        }
    }
    Ok(())
}

impl Version {
    fn joint(&self) -> Joint {
        let is_object = self.labels.iter().flatten().any(|label| label.starts_with("misp:name="));
        if is_object { Joint::Attributes } else { Joint::Conditions }
    }

    fn validity(&self) -> Option<Validity> {
        let is_benign = self
            .indicator_types
            .as_ref()
            .or(self.labels.as_ref())
            .into_iter()
            .flatten()
            .any(|kind| kind == "benign");
        if self.revoked == Some(true) || is_benign {
            return Some(NEVER);
        }
        let from = self.valid_from.as_deref().map_or(Some(ALWAYS.start), time)?;
        let until = self.valid_until.as_deref().map_or(Some(ALWAYS.end), time)?;
        Some(from..until)
    }

    /// Orders versions. A revocation is permanent, so it outranks any date.
    fn rank(&self) -> (bool, Option<jiff::Timestamp>) {
        (self.revoked == Some(true), self.modified.as_ref().and_then(|text| text.parse().ok()))
    }
}

impl Objects {
    pub(super) fn add(&mut self, document: &[u8]) -> Result<Page, String> {
        let text = decode(document);
        if text.trim().is_empty() {
            return Err("it is empty".to_owned());
        }
        if !text.trim_start().starts_with('{') {
            return Err(format!("it is not a JSON object, as STIX is: {}", quote(&text)));
        }
        let malformed = |error| format!("it is not STIX: {error}");
        let document: Document<'_> = serde_json::from_str(&text).map_err(malformed)?;
        for object in document.objects.iter().flatten() {
            let head: Head = serde_json::from_str(object.get()).map_err(malformed)?;
            if head.kind == "indicator" {
                // One with a field of the wrong type has no pattern, and is counted as skipped.
                self.keep(head.id, serde_json::from_str(object.get()).unwrap_or_default());
            }
        }
        if self.0.len() > MAX_INDICATORS {
            return Err(format!("it has more than {MAX_INDICATORS} indicators"));
        }
        Ok(Page {
            is_stix: document.objects.is_some() || document.kind.is_some_and(|kind| kind == "bundle"),
            more: document.more == Some(true),
            next: document.next.filter(|next| !next.is_empty()),
        })
    }

    fn keep(&mut self, id: String, version: Version) {
        if self.0.get(&id).is_none_or(|kept| kept.rank() < version.rank()) {
            self.0.insert(id, version);
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Writes them as an envelope, with only the fields that are read.
    pub(super) fn document(&self) -> Vec<u8> {
        #[derive(Serialize)]
        struct Object<'a> {
            r#type: &'a str,
            id: &'a str,
            #[serde(flatten)]
            version: &'a Version,
        }
        let objects =
            Vec::from_iter(self.0.iter().map(|(id, version)| Object { r#type: "indicator", id, version }));
        serde_json::to_vec(&BTreeMap::from([("objects", objects)])).expect("strings can be written")
    }
}
