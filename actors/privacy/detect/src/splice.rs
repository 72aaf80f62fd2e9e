//! Replaces findings in the input that they were found in.

use std::ops::Range;

use crate::Finding;

struct Edit {
    span: Range<usize>,
    text: String,
}

/// Returns the input with each finding replaced, where `replace` gives a text. Findings are in order and don't overlap. A text blob with a
/// replacement is encoded again; any other keeps its bytes.
pub fn splice(
    input: &[u8],
    findings: &[Finding],
    mut replace: impl FnMut(&Finding) -> Option<String>,
) -> Vec<u8> {
    let edit = |finding: &Finding| Some(Edit { text: replace(finding)?, span: finding.span.clone() });
    let edits: Vec<Edit> = findings.iter().filter_map(edit).collect();
    let mut out = Vec::with_capacity(input.len());
    let Some(opened) = findings.first().and_then(|finding| finding.opened.as_deref()) else {
        copy(input, 0..input.len(), &edits, &mut out);
        return out;
    };
    let mut copied = 0;
    for blob in &opened.blobs {
        copy(&opened.json, copied..blob.decoded.start, &edits, &mut out);
        copied = blob.decoded.end;
        if within(&edits, &blob.decoded).is_empty() {
            out.extend_from_slice(&input[blob.encoded.clone()]);
        } else {
            let mut text = Vec::new();
            copy(&opened.json, blob.decoded.clone(), &edits, &mut text);
            out.extend_from_slice(blob.encode(&text).as_bytes());
        }
    }
    copy(&opened.json, copied..opened.json.len(), &edits, &mut out);
    out
}

/// Returns the edits that overlap a part.
fn within<'e>(edits: &'e [Edit], part: &Range<usize>) -> &'e [Edit] {
    let first = edits.partition_point(|edit| edit.span.start < part.start && edit.span.end <= part.start);
    &edits[first..edits.partition_point(|edit| edit.span.start < part.end)]
}

/// Copies a part of a document with the edits in it. One that crosses the edge of a mail's part has its text where it begins.
fn copy(document: &[u8], part: Range<usize>, edits: &[Edit], out: &mut Vec<u8>) {
    let mut copied = part.start;
    for edit in within(edits, &part) {
        if edit.span.start >= part.start {
            out.extend_from_slice(&document[copied..edit.span.start]);
            out.extend_from_slice(edit.text.as_bytes());
        }
        copied = edit.span.end.min(part.end);
    }
    out.extend_from_slice(&document[copied..part.end]);
}
