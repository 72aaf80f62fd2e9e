//! The second pass over a document: adds the values that are known or were found elsewhere in it, and gives each hit its place.

use std::sync::Arc;

use crate::{
    DataType, Detector, Error, Finding, MAX_FINDINGS, Place, REMEMBERED, REPEATED,
    evidence::{Evidence, is_id},
    folding::{Folded, plain_spelling},
    groups::Groups,
    hit::{Basis, Hit, resolve},
    json::{Leaf, Step, Visitor, shifted},
    keys::Role,
    lexicon::Lexicon,
    remembered,
    spellings::unfold,
    words::stands_apart,
};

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
    evidence: &'d Evidence<'d>,
    known: &'d Known,
    /// The hits of the leaves to come.
    ahead: &'d [(usize, Hit<'d>)],
    leaves: usize,
    last_record: u32,
    counted: Counted,
    scratch: Vec<Hit<'d>>,
    pub(crate) findings: Vec<Finding>,
}

#[derive(Default)]
pub(crate) struct Scope {
    record: u32,
    /// A digest of the first name of the last member that was an object.
    last_shape: u64,
}

impl<'d> Locate<'d> {
    pub(crate) fn new(detector: &'d Detector, evidence: &'d Evidence<'d>, known: &'d Known) -> Self {
        Self {
            detector,
            evidence,
            known,
            ahead: &evidence.hits,
            leaves: 0,
            last_record: 0,
            counted: Counted::default(),
            scratch: Vec::new(),
            findings: Vec::new(),
        }
    }

    /// Returns where an offset in a leaf lies in the input, and in code points of the outermost leaf. Offsets must ascend.
    fn place(&mut self, leaf: &Leaf<'_>, at: usize) -> (usize, usize) {
        let (outer, at) = leaf.outermost(at);
        let before = if self.counted.leaf_start == outer.start { self.counted } else { Counted::default() };
        let code_points = before.code_points + outer.text[before.bytes..at].chars().count();
        self.counted = Counted { leaf_start: outer.start, bytes: at, code_points };
        (outer.start + shifted(outer.shifts, at), code_points)
    }

    fn gather(&mut self, leaf: &Leaf<'_>) -> Result<(), Error> {
        while let [(number, hit), ahead @ ..] = self.ahead
            && *number == self.leaves
        {
            self.scratch.push(*hit);
            self.ahead = ahead;
        }
        self.seek(leaf.text, leaf.place)?;
        if let Some(folded) = Folded::new(leaf.text) {
            let first = self.scratch.len();
            self.seek(&folded.text, leaf.place)?;
            self.scratch[first..].iter_mut().for_each(|hit| unfold(hit, &folded, 0));
        }
        resolve(leaf.text, &mut self.scratch);
        Ok(())
    }

    /// Adds the values that are known, remembered or repeated.
    fn seek(&mut self, text: &str, place: Place) -> Result<(), Error> {
        let budget = &self.evidence.budget;
        let known = self.known;
        let hits = &mut self.scratch;
        let mut add = |start, end, data_type, confidence, basis| {
            if place != Place::Number || end - start == text.len() {
                hits.push(Hit::new(start, end, data_type, confidence, basis));
            }
        };
        known
            .lexicon
            .find(text, budget, |start, end, index| add(start, end, &known.types[index], 1.0, Basis::Form))?;
        self.detector.find_remembered(text, place, budget, |range, data_type| {
            add(range.start, range.end, data_type, remembered::CONFIDENCE, Basis::Remembered);
        })?;
        // A member `Page` is not Ms Page, and masking it would break the schema.
        let is_plain_name =
            place == Place::Name && text.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_');
        self.evidence.repeated.find(
            if is_plain_name { "" } else { text },
            budget,
            |start, end, (data_type, confidence)| {
                if stands_apart(text.as_bytes(), start, end) {
                    add(start, end, data_type, confidence, Basis::Repeated);
                }
            },
        )?;
        Ok(())
    }
}

impl Visitor for Locate<'_> {
    type Scope = Scope;

    #[inline]
    fn enter(&mut self, outer: &mut Scope, step: Step<'_>, rest: &[u8]) -> Scope {
        let is_record = match (step, rest) {
            (Step::Index(_), _) => true,
            (Step::Name(name), [b'{', members @ ..]) => {
                // Objects that begin alike are records of one kind, whatever their names are.
                let first_name = members.iter().take(64).take_while(|byte| !b":}".contains(byte));
                let shape = first_name.fold(1, |hash: u64, byte| hash.wrapping_mul(257) ^ u64::from(*byte));
                let is_alike = std::mem::replace(&mut outer.last_shape, shape) == shape;
                (is_alike || is_id(name, rest)) && {
                    let key = self.detector.keys.read(name.as_bytes());
                    !key.is_field() || key.role == Role::Person
                }
            }
            _ => false,
        };
        self.last_record += u32::from(is_record);
        Scope { record: if is_record { self.last_record } else { outer.record }, last_shape: 0 }
    }

    fn leaf(&mut self, scope: &mut Scope, leaf: &Leaf<'_>) -> Result<(), Error> {
        self.leaves += 1;
        self.gather(leaf)?;
        if self.scratch.is_empty() {
            return Ok(());
        }
        let mut hits = std::mem::take(&mut self.scratch);
        let mut groups = Groups::new(leaf.text.as_bytes());
        for hit in hits.drain(..).filter(|hit| hit.basis != Basis::Mask) {
            let value = &leaf.text[hit.start..hit.end];
            let value =
                if hit.is_binary() { String::new() } else { plain_spelling(hit.data_type, value).into() };
            let pointer = leaf.outermost(0).0.pointer();
            self.evidence.budget.spend(pointer.len())?;
            if self.findings.len() == MAX_FINDINGS {
                return Err(Error::TooManyFindings);
            }
            let (from, start) = self.place(leaf, hit.start);
            let (to, end) = self.place(leaf, hit.end);
            let group = groups.at(hit.start).record;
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
                is_certain: hit.basis == Basis::Surroundings,
                rule: match hit.basis {
                    Basis::Repeated => REPEATED,
                    Basis::Remembered => REMEMBERED,
                    _ => "pattern",
                },
                record_span: 0..0,
                is_third_party: false,
                record: if group == 0 { scope.record } else { self.last_record + group },
            });
        }
        self.last_record += groups.last_record;
        self.scratch = hits;
        Ok(())
    }

    #[inline]
    fn takes(&mut self, _: &Scope, string: &Leaf<'_>) -> Result<bool, Error> {
        let running = self.evidence.running.as_deref().unwrap_or_default();
        Ok(string.depth == 1 && running.binary_search_by_key(&string.start, |part| part.start).is_ok())
    }
}
