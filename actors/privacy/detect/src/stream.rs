//! Scans a stream of JSON chunks, holding each until the running text in it has been scanned.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
};

use aesp_decode::json::shifted;
use serde_json::Value;

use crate::{
    DataType, Detector, Error, Finding, MAX_HELD_BYTES, Place,
    covered::nested,
    evidence::Running,
    locate::{Known, code_points_at},
    units::{Tools, Units},
};

/// What a chunk or a running text counts for besides its bytes, so that empty ones are bounded too.
const OVERHEAD_BYTES: usize = 32;
/// How many bytes the copies of one value in its continuations take at most.
const MAX_COPIED_BYTES: usize = 256 << 20;

/// A chunk, unchanged, with its findings.
#[derive(Debug)]
pub struct Scanned {
    /// The chunk.
    pub json: Vec<u8>,
    /// Sorted by span, without overlaps.
    pub findings: Vec<Finding>,
}

/// Finds the same in a stream's running text however it is cut into chunks.
pub struct StreamScanner {
    detector: Arc<Detector>,
    schema: Option<Value>,
    known: Known,
    known_bytes: usize,
    /// By pointer.
    texts: BTreeMap<String, Text>,
    queue: Queue,
    /// A stream that failed stays failed: what it holds was not scanned.
    failure: Option<Error>,
}

#[derive(Default)]
struct Text {
    units: Units,
    /// Those that aren't scanned to their end.
    parts: VecDeque<Part>,
}

struct Part {
    /// The number of its chunk.
    chunk: usize,
    /// Where it begins in the running text.
    offset: usize,
    running: Running,
    /// The bytes before the end of its last finding.
    counted_bytes: usize,
    /// The code points in those bytes.
    counted_points: usize,
}

#[derive(Default)]
struct Queue {
    /// Chunks, each with the number of its parts that aren't scanned.
    held: VecDeque<(Scanned, usize)>,
    released: usize,
    bytes: usize,
    next_record: u32,
}

impl StreamScanner {
    /// Begins a stream. `schema` is that of each chunk, and `known` as in [`Hints`](crate::Hints).
    #[must_use]
    pub fn new(detector: Arc<Detector>, schema: Option<Value>, known: Vec<(Arc<DataType>, String)>) -> Self {
        let has_boundary =
            |value: &&String| value.contains(['\n', '!', '?', '。', '！', '？']) || value.contains(". ");
        let known_bytes =
            known.iter().map(|(_, value)| value).filter(has_boundary).map(String::len).max().unwrap_or(0);
        let (texts, queue) = Default::default();
        Self { detector, schema, known: Known::new(&known), known_bytes, texts, queue, failure: None }
    }

    /// Takes the next chunk, and returns those that are now scanned, in order.
    ///
    /// # Errors
    /// As [`Detector::scan`], or [`Error::TooMuchHeld`]. Every later call fails too.
    pub fn push(&mut self, chunk: Vec<u8>) -> Result<Vec<Scanned>, Error> {
        self.step(Some(chunk))
    }

    /// Ends the stream, and returns the chunks that were held.
    ///
    /// # Errors
    /// As [`Self::push`].
    pub fn finish(&mut self) -> Result<Vec<Scanned>, Error> {
        self.step(None)
    }

    fn step(&mut self, chunk: Option<Vec<u8>>) -> Result<Vec<Scanned>, Error> {
        self.failure
            .clone()
            .map_or_else(|| self.scan(chunk), Err)
            .inspect_err(|error| self.failure = Some(error.clone()))
    }

    fn scan(&mut self, chunk: Option<Vec<u8>>) -> Result<Vec<Scanned>, Error> {
        let tools = Tools { detector: &self.detector, known: &self.known, known_bytes: self.known_bytes };
        let queue = &mut self.queue;
        let Some(json) = chunk else {
            for mut text in std::mem::take(&mut self.texts).into_values() {
                let findings = text.units.flush(&tools)?;
                queue.assign(&mut text, vec![findings])?;
            }
            let rest = queue.release();
            queue.bytes = 0;
            return Ok(rest);
        };
        let (mut findings, mut parts) =
            self.detector.document(&json, self.schema.as_ref(), &self.known, true)?;
        parts.retain(|part| !part.text.is_empty());
        queue.renumber(&mut findings);
        let chunk = queue.released + queue.held.len();
        queue.bytes += json.len() + OVERHEAD_BYTES;
        queue.held.push_back((Scanned { json, findings }, parts.len()));
        for running in parts {
            let text = self.texts.entry(running.pointer.clone()).or_insert_with(|| {
                queue.bytes += running.pointer.len() + OVERHEAD_BYTES;
                Text::default()
            });
            let offset = text.units.end();
            let before = text.units.context_bytes();
            let units = text.units.push(&running.text, &tools)?;
            queue.bytes = queue.bytes + text.units.context_bytes() - before;
            text.parts.push_back(Part { chunk, offset, running, counted_bytes: 0, counted_points: 0 });
            queue.assign(text, units)?;
        }
        let released = queue.release();
        if queue.bytes > MAX_HELD_BYTES { Err(Error::TooMuchHeld) } else { Ok(released) }
    }
}

impl Part {
    fn end(&self) -> usize {
        self.offset + self.running.text.len()
    }

    /// Returns where an offset of the running text lies in the chunk, and in code points of this part.
    fn place(&mut self, offset: usize) -> (usize, usize) {
        let at = offset.clamp(self.offset, self.end()) - self.offset;
        self.counted_points = code_points_at(&self.running.text, at, self.counted_bytes, self.counted_points);
        self.counted_bytes = at;
        (self.running.start + shifted(&self.running.shifts, at), self.counted_points)
    }
}

impl Queue {
    /// Makes the records of one scan unique in the stream.
    fn renumber(&mut self, findings: &mut [Finding]) {
        let first = self.next_record;
        let count = findings.iter().map(|finding| finding.record + 1).max().unwrap_or(0);
        findings.iter_mut().for_each(|finding| finding.record = finding.record.wrapping_add(first));
        self.next_record = first.wrapping_add(count);
    }

    /// Gives the findings of units to the chunks that they lie in.
    fn assign(&mut self, text: &mut Text, units: Vec<Vec<Finding>>) -> Result<(), Error> {
        for mut findings in units {
            self.renumber(&mut findings);
            for finding in findings {
                self.pass(text, finding.span.start);
                let mut copied = 0;
                for part in text.parts.iter_mut().take_while(|part| part.offset < finding.span.end) {
                    let place =
                        if part.offset > finding.span.start { Place::Continuation } else { Place::Text };
                    let (from, start) = part.place(finding.span.start);
                    let (to, end) = part.place(finding.span.end);
                    let pointer = part.running.pointer.clone();
                    let findings = &mut self.held[part.chunk - self.released].0.findings;
                    copied += finding.value.len();
                    if copied > MAX_COPIED_BYTES || (findings.len() + 1) * pointer.len() > MAX_COPIED_BYTES {
                        return Err(Error::TooMuchWork);
                    } else if findings.len() >= crate::MAX_FINDINGS {
                        return Err(Error::TooManyFindings);
                    }
                    findings.push(Finding {
                        span: from..to,
                        depth: 1,
                        place,
                        pointer,
                        start,
                        end,
                        record_span: 0..0,
                        shared_record: None,
                        opened: part.running.opened.clone(),
                        ..finding.clone()
                    });
                }
            }
        }
        self.pass(text, text.units.scanned);
        Ok(())
    }

    /// Notes that the parts before an offset have all their findings.
    fn pass(&mut self, text: &mut Text, offset: usize) {
        while let Some(part) = text.parts.pop_front_if(|part| part.end() <= offset) {
            self.held[part.chunk - self.released].1 -= 1;
        }
    }

    fn release(&mut self) -> Vec<Scanned> {
        let mut released = Vec::new();
        while let Some((mut chunk, _)) = self.held.pop_front_if(|(_, unscanned)| *unscanned == 0) {
            chunk.findings.sort_by_key(|finding| finding.span.start);
            chunk.findings = nested(chunk.findings);
            self.bytes -= chunk.json.len() + OVERHEAD_BYTES;
            self.released += 1;
            released.push(chunk);
        }
        released
    }
}
