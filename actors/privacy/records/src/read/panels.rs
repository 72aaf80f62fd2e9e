//! Reads what a terminal's panel holds, without the frame at both ends of each line.

use aesp_record_model::{Input, Records};

use super::listed_lines::read_list;

const CORNERS: [char; 4] = ['╭', '┌', '╔', '┏'];
const SIDES: [char; 3] = ['│', '║', '┃'];
/// A top border with one of these is a table's.
const JOINTS: [char; 5] = ['┬', '┳', '╦', '╤', '╥'];

pub(super) fn read<'t>(input: Input<'t, '_>, depth: usize, records: &mut Records<'t>) {
    // The first byte of all signs that draw boxes.
    if memchr::memchr(0xe2, &input.text.as_bytes()[input.start..]).is_none() {
        return;
    }
    let mut spans = Vec::new();
    let mut is_in_panel = false;
    let mut end = input.start;
    for whole in input.text[input.start..].split_inclusive('\n') {
        end += whole.len();
        let line = whole.trim_ascii_start();
        if is_in_panel
            && let Some(rest) = line.strip_prefix(SIDES)
            && let Some(content) = rest.trim_ascii_end().strip_suffix(SIDES)
        {
            let start = end - rest.len();
            let padding = usize::from(content.starts_with(' '));
            spans.push(start + padding..start + content.trim_ascii_end().len().max(padding));
            continue;
        }
        read_list(input, &mut spans, depth, records);
        is_in_panel = line.starts_with(CORNERS) && !line.contains(JOINTS);
    }
    read_list(input, &mut spans, depth, records);
}
