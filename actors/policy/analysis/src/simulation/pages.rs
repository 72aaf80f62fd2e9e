//! The differences of a simulation, a page at a time. Nothing is kept between pages, so any node can answer.

use std::hash::{DefaultHasher, Hash, Hasher};

use aesp_proto::{
    Error, ErrorCode,
    v1::{PolicyDifference, SimulatePolicyResponse},
};

/// Lines of an answer.
const LINES: usize = 1_000;

/// Where a list goes on.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cursor {
    /// Keeps out the calls that were made since the first page.
    pub(super) end_ms: i64,
    listed: usize,
    /// Of the whole list: in another one, lines would be skipped unnoticed.
    digest: u64,
}

impl Cursor {
    /// Reads that of a request; an empty one is none.
    pub(super) fn read(text: &str) -> Result<Option<Self>, Error> {
        if text.is_empty() {
            return Ok(None);
        }
        Self::parse(text).map(Some).ok_or_else(|| Error::invalid("cursor is not that of a simulation"))
    }

    fn parse(text: &str) -> Option<Self> {
        let (end_ms, rest) = text.split_once('.')?;
        let (listed, digest) = rest.split_once('.')?;
        Some(Self {
            end_ms: end_ms.parse().ok()?,
            listed: listed.parse().ok()?,
            digest: digest.parse().ok()?,
        })
    }
}

/// Returns the lines after the cursor that fit in an answer, the most frequent first, and the way to the rest.
pub(super) fn page(
    mut all: Vec<PolicyDifference>,
    cursor: Option<Cursor>,
    end_ms: i64,
) -> Result<SimulatePolicyResponse, Error> {
    all.sort_by_key(|line| std::cmp::Reverse(line.count));
    let mut hasher = DefaultHasher::new();
    for line in &all {
        (&line.principal_id, &line.tool, &line.now, &line.then).hash(&mut hasher);
    }
    let digest = hasher.finish();
    if cursor.is_some_and(|cursor| cursor.digest != digest) {
        return Err(Error::new(
            ErrorCode::StateConflict,
            "permissions or records have changed since the first page",
        )
        .remedy("simulate again, with a range that ends in the past"));
    }
    let before = cursor.map_or(0, |cursor| cursor.listed);
    let listed = before.saturating_add(LINES);
    let left_out = all.len().saturating_sub(listed);
    Ok(SimulatePolicyResponse {
        differences: all.into_iter().skip(before).take(LINES).collect(),
        differences_left_out: left_out as u64,
        next_cursor: if left_out == 0 { String::new() } else { format!("{end_ms}.{listed}.{digest}") },
        ..SimulatePolicyResponse::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(most: u64) -> Vec<PolicyDifference> {
        (1..=most)
            .map(|count| PolicyDifference { count, tool: count.to_string(), ..Default::default() })
            .collect()
    }

    #[test]
    fn pages_have_every_difference_once_or_are_refused() {
        let first = page(lines(1_002), None, 7).unwrap();
        let cursor = Cursor::read(&first.next_cursor).unwrap();
        assert_eq!((first.differences_left_out, cursor.unwrap().end_ms), (2, 7));
        let second = page(lines(1_002), cursor, 7).unwrap();
        assert_eq!(second.next_cursor, "");
        let counts = first.differences.iter().chain(&second.differences).map(|line| line.count);
        assert!(counts.eq((1..=1_002_u64).rev()));
        assert_eq!(page(lines(1_003), cursor, 7).unwrap_err().code(), ErrorCode::StateConflict);
        assert!(Cursor::read("7.x.1").is_err());
    }
}
