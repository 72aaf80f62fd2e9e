//! Candidates for findings in one text, and which of two that overlap is kept.

use std::{borrow::Cow, sync::Arc};

use aesp_data_types::{BINARY, DataType};
use aesp_decode::escapes;
use aesp_records::Escapes;

use crate::rule_names::{self, REMEMBERED, REPEATED};

/// The confidence of a value that its key names.
pub const BY_KEY: f32 = 0.9;

/// What a hit rests on.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Basis {
    /// Its form, which is the same wherever it stands.
    Form,
    /// Its key, schema or context. If it is certain, the same value elsewhere in the document is a finding too.
    Surroundings,
    /// A query has built its value from several columns, and this is the type of one that didn't give the key.
    Joined,
    /// It equals a certain finding of the same document.
    Repeated,
    /// It was hidden earlier in the session.
    Remembered,
    /// One of the Host's tokens.
    Token,
    /// One of the Host's keyed hashes, which isn't reported.
    Mask,
}

/// A candidate for a finding.
#[derive(Clone, Copy)]
pub struct Hit<'d> {
    /// Its first byte in the text.
    pub start: usize,
    /// The byte after its last.
    pub end: usize,
    /// What the value is.
    pub data_type: &'d Arc<DataType>,
    /// From 0 to 1.
    pub confidence: f32,
    /// What it rests on.
    pub basis: Basis,
    /// One of [`rule_names`].
    pub rule: &'static str,
    /// Whether the value is sought elsewhere too.
    pub is_certain: bool,
    /// Those that its place has, beyond those of the value that it lies in: a password in a URL is percent-encoded.
    pub escapes: Escapes,
}

impl<'d> Hit<'d> {
    /// Returns a hit with the usual rule of its basis.
    #[inline]
    pub fn new(
        start: usize,
        end: usize,
        data_type: &'d Arc<DataType>,
        confidence: f32,
        basis: Basis,
    ) -> Self {
        let rule = match basis {
            Basis::Form if data_type.is_secret() => rule_names::PREFIX,
            Basis::Form => rule_names::PATTERN,
            Basis::Surroundings => rule_names::CONTEXT,
            Basis::Joined => rule_names::KEY,
            Basis::Repeated => REPEATED,
            Basis::Remembered => REMEMBERED,
            Basis::Token | Basis::Mask => rule_names::TOKEN,
        };
        let is_certain = matches!(basis, Basis::Repeated | Basis::Remembered);
        Self { start, end, data_type, confidence, basis, rule, is_certain, escapes: Escapes::None }
    }

    /// Returns what it says in its text.
    pub fn value<'t>(&self, text: &'t str) -> Cow<'t, str> {
        let written = &text[self.start..self.end];
        escapes::decode(written, self.escapes).map_or(written.into(), |decoded| decoded.text.into())
    }

    /// Returns the hit as made by another rule.
    #[inline]
    pub fn by(self, rule: &'static str) -> Self {
        Self { rule, ..self }
    }

    /// Returns whether the Host wrote it, so that nothing is found inside it.
    #[inline]
    pub fn is_shield(&self) -> bool {
        matches!(self.basis, Basis::Token | Basis::Mask)
    }

    /// Returns whether it is content that can't be read.
    #[inline]
    pub fn is_binary(&self) -> bool {
        self.data_type.name == BINARY
    }

    /// Returns whether it is binary content in base64, in which any other hit is a coincidence.
    #[inline]
    pub fn is_encoded(&self) -> bool {
        self.basis == Basis::Form && self.is_binary()
    }

    /// Returns whether the value makes its record a person's.
    pub fn is_personal(&self, text: &str) -> bool {
        let is_about_person = |name: &str| matches!(name, "PERSON" | "DATE_OF_BIRTH");
        match self.basis {
            Basis::Token | Basis::Mask => ["EMAIL_ADDRESS", "PHONE_NUMBER", "PERSON"]
                .iter()
                .any(|name| text[self.start + 1..].starts_with(name)),
            _ => self.data_type.identifies || is_about_person(&self.data_type.name),
        }
    }

    /// Returns whether it is a postal address or a part of one.
    #[inline]
    pub fn is_location(&self) -> bool {
        self.data_type.name == "LOCATION"
    }
}

/// Sorts hits and removes their overlaps. Nothing overlaps a token. Otherwise the longer hit wins, then the more confident one, and hits
/// that overlap in part are joined, so that nothing of either is left out. The losers of another type go to `displaced`.
#[inline]
pub fn resolve<'d>(text: &str, hits: &mut Vec<Hit<'d>>, displaced: &mut Vec<Hit<'d>>) {
    if hits.len() > 1 {
        resolve_several(text, hits, displaced);
    }
}

fn resolve_several<'d>(text: &str, hits: &mut Vec<Hit<'d>>, displaced: &mut Vec<Hit<'d>>) {
    // A card number is valid base64.
    let rank = |hit: &Hit<'_>| if hit.is_binary() { 0.0 } else { hit.confidence };
    hits.sort_by(|a, b| {
        a.start.cmp(&b.start).then(b.end.cmp(&a.end)).then_with(|| rank(b).total_cmp(&rank(a)))
    });
    let shields: Vec<_> = hits.iter().filter(|hit| hit.is_shield()).map(|hit| hit.start..hit.end).collect();
    let mut kept: Vec<Hit<'_>> = Vec::with_capacity(hits.len());
    for hit in hits.drain(..) {
        let next_shield = shields.get(shields.partition_point(|shield| shield.end <= hit.start));
        if !hit.is_shield() && next_shield.is_some_and(|shield| shield.start < hit.end) {
            continue;
        }
        let Some(last) = kept.last_mut().filter(|last| hit.start < last.end) else {
            kept.push(hit);
            continue;
        };
        let is_graver = hit.data_type.identifies || hit.data_type.is_secret();
        if last.is_location()
            && is_graver
            && hit.start >= last.start
            && hit.end - hit.start < last.end - last.start
        {
            // A policy that lets addresses pass must still see a card number inside one.
            let address = *last;
            kept.pop();
            let part = |start: usize, end: usize| {
                let has_words = text.get(start..end).is_some_and(|part| part.contains(char::is_alphanumeric));
                has_words.then_some(Hit { start, end, basis: Basis::Form, is_certain: false, ..address })
            };
            kept.extend(
                [part(address.start, hit.start), Some(hit), part(hit.end, address.end)].iter().flatten(),
            );
            displaced.extend(part(hit.start, hit.end.min(address.end)));
            continue;
        }
        let wins = hit.end > last.end && hit.confidence > last.confidence;
        let (surer, loser) = if wins { (hit, *last) } else { (*last, hit) };
        if !Arc::ptr_eq(surer.data_type, loser.data_type) {
            displaced.push(loser);
        }
        if hit.end > last.end {
            *last = Hit { start: last.start, end: hit.end, is_certain: false, ..surer };
        } else if (hit.start, hit.end) == (last.start, last.end) {
            last.is_certain |= hit.is_certain;
            if last.escapes == Escapes::None {
                last.escapes = hit.escapes;
            }
            if (last.basis, hit.basis) == (Basis::Form, Basis::Surroundings) {
                last.basis = hit.basis;
            }
        }
    }
    *hits = kept;
}
