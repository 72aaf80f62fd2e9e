//! Reads a JSON list of lines as the text that they form. A notebook has such lists, and a diff or an excerpt of it is no valid JSON.

use std::ops::Range;

use aesp_record_model::{Input, Records};

use super::{excerpt::Excerpt, read_text};

/// How each line but the last ends.
const ENDING: &str = "\\n\",";

pub(super) fn read<'t>(input: Input<'t, '_>, depth: usize, records: &mut Records<'t>) {
    if !input.text[input.start..].contains(ENDING) {
        return;
    }
    let mut spans = Vec::new();
    let mut end = input.start;
    for whole in input.text[input.start..].split_inclusive('\n') {
        end += whole.len();
        let Some(rest) = whole.trim_ascii_start().strip_prefix('"') else {
            read_list(input, &mut spans, depth, records);
            continue;
        };
        let start = end - rest.len();
        let item = rest.trim_ascii_end();
        if let Some(line) = item.strip_suffix(ENDING) {
            spans.push(start..start + line.len());
            continue;
        }
        if let Some(last) = item.strip_suffix("\\n\"").or(item.strip_suffix('"')) {
            spans.push(start..start + last.len());
        }
        read_list(input, &mut spans, depth, records);
    }
    read_list(input, &mut spans, depth, records);
}

/// Reads the lines of a list that has ended, and clears them.
pub(super) fn read_list<'t>(
    input: Input<'t, '_>,
    spans: &mut Vec<Range<usize>>,
    depth: usize,
    records: &mut Records<'t>,
) {
    if spans.len() > 1 {
        let excerpt = Excerpt::of_lines(input.text, spans);
        let mut inner = Records::default();
        read_text(
            Input { text: excerpt.text(), start: 0, vocabulary: input.vocabulary },
            None,
            depth + 1,
            &mut inner,
        );
        excerpt.copy(&inner, records);
    }
    spans.clear();
}
