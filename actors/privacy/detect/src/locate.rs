//! The second pass over a document: adds the values that are known or were found elsewhere in it, and gives each hit its place.

mod pass;

use std::{collections::HashSet, ops::Range, sync::Arc};

use aesp_decode::{
    folding::Folded,
    json::{Leaf, Scalar, Visitor, shifted},
    words::{stands_apart, without_zero_fraction},
};
use aesp_scan::{Basis, Hit, Lexicon, resolve, rule_names, unfold};
use aesp_values::continued;

use self::pass::{Pass, take_hits};
use crate::{
    DataType, Detector, Error, Finding, MAX_FINDINGS, Place, Qualifier, Remembered, cell_borders,
    covered::layered,
    evidence::{Evidence, is_running},
    hunks,
    identifiers::Identifiers,
    impersonal,
    key_position::is_in_key,
    margins, plain_spelling,
    remembered::{self, coincidences, columns::Columns},
};

const MIN_HIGHLIGHTED_BYTES: usize = "**A** B".len();

/// The caller's known values.
pub(crate) struct Known {
    pub(crate) lexicon: Lexicon<usize>,
    types: Vec<Arc<DataType>>,
}

impl Known {
    pub(crate) fn new(values: &[(Arc<DataType>, String)]) -> Self {
        let mut lexicon = Lexicon::new(false);
        values.iter().enumerate().for_each(|(index, (_, value))| lexicon.insert(value, index));
        Self { lexicon, types: values.iter().map(|(data_type, _)| Arc::clone(data_type)).collect() }
    }
}

/// How far the outermost leaf of the last finding was counted.
#[derive(Clone, Copy, Default)]
struct Counted {
    leaf_start: usize,
    bytes: usize,
    code_points: usize,
}

pub(crate) struct Locate<'d> {
    detector: &'d Detector,
    main: Pass<'d>,
    /// The pass without the tenant's types.
    base: Option<Pass<'d>>,
    known: &'d Known,
    /// Whether the session had hidden values when the pass began.
    remembers: bool,
    /// Whether any value is known, remembered or repeated.
    has_sought_values: bool,
    /// Whether one of them may be a number.
    has_sought_digits: bool,
    leaves: usize,
    counted: Counted,
    scratch: Vec<Hit<'d>>,
    displaced: Vec<Hit<'d>>,
    /// Each is followed by those that it covers.
    pub(crate) findings: Vec<Finding>,
}

impl<'d> Locate<'d> {
    pub(crate) fn new(
        detector: &'d Detector,
        evidence: &'d Evidence<'d>,
        base: Option<&'d Evidence<'d>>,
        known: &'d Known,
    ) -> Self {
        let main = Pass::new(evidence);
        let base = base.map(Pass::new);
        let has_certain_values = main.has_certain_values() || base.iter().any(Pass::has_certain_values);
        let remembers = detector.remembers();
        Self {
            detector,
            main,
            base,
            known,
            remembers,
            has_sought_values: has_certain_values || !known.lexicon.is_empty() || remembers,
            has_sought_digits: remembers
                || evidence.hits.iter().any(|(_, hit)| hit.data_type.name != "PERSON" && !hit.is_location()),
            leaves: 0,
            counted: Counted::default(),
            scratch: Vec::new(),
            displaced: Vec::new(),
            findings: Vec::new(),
        }
    }

    fn both_passes(&self) -> impl Iterator<Item = &Pass<'d>> {
        std::iter::once(&self.main).chain(&self.base)
    }

    /// Returns where an offset in a leaf lies in the input, and in code points of the outermost leaf. It counts from the last offset.
    fn place(&mut self, leaf: &Leaf<'_>, at: usize) -> (usize, usize) {
        let (outer, at) = leaf.outermost(at);
        let before = if self.counted.leaf_start == outer.start { self.counted } else { Counted::default() };
        let code_points = code_points_at(outer.text, at, before.bytes, before.code_points);
        self.counted = Counted { leaf_start: outer.start, bytes: at, code_points };
        (outer.start + shifted(outer.shifts, at), code_points)
    }

    fn gather(&mut self, leaf: &Leaf<'_>) -> Result<(), Error> {
        self.displaced.clear();
        take_hits(&mut self.main.ahead, self.leaves, &mut self.scratch);
        take_hits(&mut self.main.displaced_ahead, self.leaves, &mut self.displaced);
        self.gather_base();
        // Only the caller's own values are sought in a programmer's name.
        let is_skipped =
            self.known.lexicon.is_empty() && remembered::is_programmers_name(leaf.text, leaf.place);
        if self.has_sought_values && !is_skipped {
            let first_sought = self.scratch.len();
            self.seek(leaf.text, leaf.place)?;
            if let Some(folded) = Folded::new(leaf.text) {
                let first = self.scratch.len();
                self.seek(&folded.text, leaf.place)?;
                self.scratch[first..].iter_mut().for_each(|hit| unfold(hit, &folded, 0));
            }
            self.seek_across_marks(leaf)?;
            if self.scratch.len() > first_sought {
                cell_borders::split(leaf.text, &mut self.scratch, first_sought);
            }
        }
        let may_have_rows = self.has_sought_values && leaf.place == Place::Text;
        let earlier = if may_have_rows { self.detector.remembered.as_ref() } else { None };
        if self.scratch.is_empty() && earlier.is_none() {
            return Ok(());
        }
        resolve(leaf.text, &mut self.scratch, &mut self.displaced);
        self.add_later_pieces(leaf.text);
        if let Some(earlier) = earlier
            && earlier.count() > 0
        {
            // Before they show rows to be people's, and after lists have been read.
            coincidences::drop_from(leaf.text, &mut self.scratch);
            for find in [
                Remembered::find_by_shape,
                Remembered::find_by_line,
                Remembered::find_columns,
                Remembered::find_lists,
                Remembered::find_lone_cells,
                Remembered::find_places,
            ] {
                self.scratch.extend(find(earlier, self.detector, leaf.text, &self.scratch));
                self.scratch.sort_by_key(|hit| hit.start);
            }
            coincidences::drop_from(leaf.text, &mut self.scratch);
        }
        if self.has_sought_values && leaf.place == Place::Text {
            impersonal::drop_from(&self.detector.rules.keys, leaf, &mut self.scratch);
        }
        if !self.scratch.is_empty() && !self.main.evidence.layout.passages.is_empty() {
            self.scratch.extend(hunks::cut_cells(leaf.text, &self.scratch));
            self.scratch.sort_by_key(|hit| hit.start);
            self.scratch.extend(hunks::beside_hidden(&self.detector.rules.keys, leaf.text, &self.scratch));
            self.scratch.sort_by_key(|hit| hit.start);
        }
        Ok(())
    }

    /// Adds the rest of each secret that goes on in the next line.
    fn add_later_pieces(&mut self, text: &str) {
        let mut pieces: Vec<Hit<'d>> = Vec::new();
        for hit in self.scratch.iter().filter(|hit| hit.data_type.is_secret()) {
            if pieces.last().is_none_or(|last| last.end <= hit.start) {
                let later = continued::later_pieces(text, hit.start..hit.end);
                pieces.extend(later.into_iter().map(|Range { start, end }| Hit { start, end, ..*hit }));
            }
        }
        if !pieces.is_empty() {
            self.scratch.append(&mut pieces);
            resolve(text, &mut self.scratch, &mut self.displaced);
        }
    }

    /// Adds the values that a search's highlights or the folds of a calendar have split.
    #[inline]
    fn seek_across_marks(&mut self, leaf: &Leaf<'_>) -> Result<(), Error> {
        if leaf.place != Place::Text || leaf.text.len() < MIN_HIGHLIGHTED_BYTES {
            return Ok(());
        }
        let copies = [Folded::without_highlights(leaf.text), Folded::without_line_folds(leaf.text)];
        copies.iter().flatten().try_for_each(|plain| self.seek_pieces(plain))
    }

    /// Adds each piece of the values in a copy of a text. What the copy lacks stays, so that marks still close and lines stay short.
    fn seek_pieces(&mut self, plain: &Folded) -> Result<(), Error> {
        let first = self.scratch.len();
        self.seek(&plain.text, Place::Text)?;
        for hit in self.scratch.split_off(first) {
            for piece in plain.pieces(hit.start..hit.end) {
                let text = &plain.text[piece.clone()];
                let start = piece.end - text.trim_start().len();
                let end = piece.start + text.trim_end().len();
                if start < end {
                    let Range { start, end } = plain.written(start..end);
                    self.scratch.push(Hit { start, end, ..hit });
                }
            }
        }
        Ok(())
    }

    /// Adds what is found without the tenant's types. A value that both passes found keeps the type that it has with them.
    #[inline]
    fn gather_base(&mut self) {
        let Some(base) = &mut self.base else { return };
        take_hits(&mut base.displaced_ahead, self.leaves, &mut self.displaced);
        let mut hits = Vec::new();
        take_hits(&mut base.ahead, self.leaves, &mut hits);
        if hits.is_empty() {
            return;
        }
        let taken: HashSet<_> = self.scratch.iter().map(|hit| hit.start..hit.end).collect();
        for hit in hits {
            let is_taken = taken.contains(&(hit.start..hit.end));
            if is_taken { self.displaced.push(hit) } else { self.scratch.push(hit) }
        }
    }

    /// Adds the values that are known, remembered or repeated.
    fn seek(&mut self, text: &str, place: Place) -> Result<(), Error> {
        let budget = &self.main.evidence.budget;
        let known = self.known;
        let may_hold_others = |hit: &Hit<'_>| {
            hit.rule == rule_names::SCHEMA
                || self.detector.is_own(hit.data_type)
                || (hit.is_binary() && !hit.is_encoded())
        };
        let is_covered = self
            .scratch
            .first()
            .is_some_and(|hit| hit.end - hit.start >= text.len() && !may_hold_others(hit));
        let first = self.scratch.len();
        let mut identifiers = Identifiers::new(text);
        let hits = &mut self.scratch;
        let mut add = |hit: Hit<'d>| {
            let is_key =
                hit.rule != rule_names::KNOWN && (is_in_key(text, place, &hit) || identifiers.have(&hit));
            match place {
                _ if is_key => {}
                Place::Number if may_mask_number(text, &hit) => hits.push(Hit { end: text.len(), ..hit }),
                Place::Number => {}
                _ => hits.push(hit),
            }
        };
        known.lexicon.find(text, budget, |start, end, index| {
            let hit = Hit::new(start, end, &known.types[index], 1.0, Basis::Form);
            add(Hit { rule: rule_names::KNOWN, is_certain: true, ..hit });
        })?;
        if let Some(earlier) = &self.detector.remembered {
            self.detector.find_remembered(earlier, text, place, budget, |range, data_type| {
                add(Hit::new(range.start, range.end, data_type, remembered::CONFIDENCE, Basis::Remembered));
            })?;
        }
        // A member `Page` is not Ms Page, and masking it would break the schema.
        let is_plain_name =
            place == Place::Name && text.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_');
        for pass in std::iter::once(&self.main).chain(&self.base) {
            if text.len() >= pass.least_own_bytes
                && !is_covered
                && let Some(own) = &pass.own
            {
                self.detector.find_remembered(own, text, place, budget, |range, data_type| {
                    let hit =
                        Hit::new(range.start, range.end, data_type, remembered::CONFIDENCE, Basis::Repeated);
                    // The session remembers the value as its record spells it, with that record's owners.
                    add(Hit { is_certain: false, ..hit });
                })?;
            }
            if !is_covered && place == Place::Text {
                pass.addressed.find(text, |Range { start, end }| {
                    let person = &self.detector.rules.builtin.person;
                    let hit = Hit::new(start, end, person, remembered::CONFIDENCE, Basis::Repeated);
                    add(Hit { is_certain: false, ..hit });
                });
            }
            pass.evidence.repeated.find(
                if is_plain_name { "" } else { text },
                budget,
                |start, end, (data_type, confidence)| {
                    if stands_apart(text.as_bytes(), start, end) {
                        add(Hit::new(start, end, data_type, confidence, Basis::Repeated));
                    }
                },
            )?;
        }
        identifiers.drop_mentions(&mut self.scratch, first);
        self.scratch.extend(identifiers.full_names());
        Ok(())
    }
}

fn value_of(hit: &Hit<'_>, written: &str) -> String {
    if hit.is_binary() {
        return String::new();
    }
    let value = plain_spelling(hit.data_type, written);
    // No reader has decoded a value that is found again. Only a secret can have such signs of its own.
    let is_found_again = matches!(hit.basis, Basis::Repeated | Basis::Remembered);
    if is_found_again && !hit.data_type.is_secret() && value.contains('\'') {
        value.replace("\\'", "'").replace("''", "'")
    } else {
        value.into()
    }
}

/// A masked number becomes `0`, which nobody can tell from a real one. Ids and totals equal a postcode by chance, so that needs a key.
fn may_mask_number(number: &str, hit: &Hit<'_>) -> bool {
    let is_whole = hit.start == 0 && hit.end >= without_zero_fraction(number).len();
    is_whole && (hit.rule == rule_names::KNOWN || !hit.is_location())
}

/// Returns how many code points lie before an offset, given that count for another offset.
pub(crate) fn code_points_at(text: &str, at: usize, other: usize, before_other: usize) -> usize {
    if at >= other {
        before_other + text[other..at].chars().count()
    } else {
        before_other - text[at..other].chars().count()
    }
}

impl Visitor for Locate<'_> {
    type Scope = ();
    type Error = Error;

    #[inline]
    fn may_pass(&self, (): &()) -> bool {
        self.base.is_none() && self.known.lexicon.is_empty() && self.main.evidence.running.is_none()
    }

    /// Passes a member that has no hit, and in which nothing is sought.
    #[inline]
    fn passes(&mut self, (): &mut (), name: &str, value: Scalar<'_>) -> bool {
        let (leaves, is_searched) = match value {
            Scalar::Null | Scalar::Boolean => (1, false),
            Scalar::Number => (2, self.has_sought_digits),
            Scalar::String(text) if self.has_sought_values => {
                (2, self.remembers || self.main.may_find_in(text))
            }
            Scalar::String(text) => (2, text.trim_ascii_start().starts_with(['[', '{'])),
        };
        let has_hit =
            |ahead: &[(usize, Hit<'_>)]| ahead.first().is_some_and(|(leaf, _)| *leaf <= self.leaves + leaves);
        let passes = !is_searched
            && !has_hit(self.main.ahead)
            && !has_hit(self.main.displaced_ahead)
            && (!self.has_sought_values || remembered::is_programmers_name(name, Place::Name));
        self.leaves += if passes { leaves } else { 0 };
        passes
    }

    fn leaf(&mut self, (): &mut (), leaf: &Leaf<'_>) -> Result<(), Error> {
        self.leaves += 1;
        self.gather(leaf)?;
        if self.scratch.is_empty() {
            return Ok(());
        }
        let mut hits = std::mem::take(&mut self.scratch);
        margins::split(leaf.text, &mut hits);
        if !self.displaced.is_empty() {
            hits = layered(self.detector, leaf.text, &hits, &self.displaced);
        }
        let mut columns = Columns::default();
        for hit in hits.drain(..).filter(|hit| hit.basis != Basis::Mask) {
            let decoded =
                self.both_passes().find_map(|pass| pass.evidence.decoded(self.leaves, hit.start..hit.end));
            let value = value_of(&hit, decoded.unwrap_or(&leaf.text[hit.start..hit.end]));
            let pointer = leaf.outermost(0).0.pointer();
            self.main.evidence.budget.spend(pointer.len())?;
            if self.findings.len() == MAX_FINDINGS {
                return Err(Error::TooManyFindings);
            }
            let (from, start) = self.place(leaf, hit.start);
            let (to, end) = self.place(leaf, hit.end);
            self.findings.push(Finding {
                data_type: Arc::clone(hit.data_type),
                value,
                span: from..to,
                depth: leaf.depth,
                place: leaf.place,
                pointer,
                start,
                end,
                confidence: hit.confidence,
                is_certain: hit.is_certain,
                rule: hit.rule,
                record: 0,
                record_span: 0..0,
                outer_record: None,
                shared_record: None,
                is_third_party: false,
                is_surname: false,
                is_further_address: false,
                is_of_one_person: false,
                qualifier: Qualifier::None,
                column: self.detector.remembered.as_ref().and_then(|_| columns.name(leaf.text, &hit)),
                opened: self.main.evidence.opened.clone(),
                covered: Vec::new(),
            });
        }
        self.scratch = hits;
        Ok(())
    }

    #[inline]
    fn takes(&mut self, (): &(), string: &Leaf<'_>) -> Result<bool, Error> {
        Ok(is_running(self.main.evidence.running.as_deref().unwrap_or_default(), string))
    }
}
