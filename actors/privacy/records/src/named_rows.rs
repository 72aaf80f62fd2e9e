//! Rows of literals whose columns another argument names: `DataFrame(rows, columns=["dob"])`, `parametrize("dob", rows)`.

use aesp_record_model::{Input, Records, bytes::window};
use aesp_tables::tuples;
use memchr::memmem;

use crate::bound_arguments::add_rows;

const FRAME: &str = "DataFrame(";
const COLUMNS: &str = "columns=";
const PARAMETERS: &str = "parametrize(";
/// How long a list of columns, or the name of a variable, is at most.
const MAX_NAMES_BYTES: usize = 1_024;
const MIN_BYTES: usize = "DataFrame(a,columns=['dob'])".len();

/// Adds a record for each such row.
pub(crate) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let bytes = &input.text.as_bytes()[input.start..];
    if bytes.len() < MIN_BYTES || memchr::memchr(b'[', bytes).is_none() {
        return;
    }
    // Each search keeps to the text since the last one, so time stays linear.
    let mut floor = input.start;
    for at in memmem::find_iter(bytes, COLUMNS).map(|at| input.start + at) {
        frame(input.part(floor..input.text.len()), at, records);
        floor = at;
    }
    let mut floor = input.start;
    for at in memmem::find_iter(bytes, PARAMETERS).map(|at| input.start + at + PARAMETERS.len()) {
        if at >= floor {
            floor = parameters(input, at, records).unwrap_or(at);
        }
    }
}

/// Reads the frame of pandas whose `columns=` stands at an offset. Its rows are its first argument, or a variable's.
fn frame<'t>(input: Input<'t, '_>, columns_at: usize, records: &mut Records<'t>) -> Option<usize> {
    let text = input.text;
    let call = input.start + text[input.start..columns_at].rfind(FRAME)?;
    let opener = columns_at + COLUMNS.len();
    let near = &text[..text.floor_char_boundary(opener + MAX_NAMES_BYTES)];
    if !near[opener..].starts_with(['[', '(']) {
        return None;
    }
    let columns = Vec::from_iter(tuples::arguments(near, opener)?.cells.into_iter().map(|cell| &text[cell]));
    if !columns.iter().any(|column| input.vocabulary.is_field(column)) {
        return None;
    }
    let argument = text[call + FRAME.len()..columns_at].trim_ascii_start().trim_start_matches("data=");
    let rows = if argument.starts_with('[') {
        columns_at - argument.len()
    } else {
        let assignment = format!("{} = [", argument.split(',').next()?);
        input.start + text[input.start..call].rfind(&assignment)? + assignment.len() - 1
    };
    add_rows(&text[..columns_at], rows, &columns, records)
}

/// Reads the arguments of pytest's mark, which begin at an offset. Returns where its rows end.
fn parameters<'t>(input: Input<'t, '_>, start: usize, records: &mut Records<'t>) -> Option<usize> {
    let text = input.text;
    let rest = text[start..].trim_ascii_start().strip_prefix(['"', '\''])?;
    let length = memchr::memchr2(b'"', b'\'', window(rest.as_bytes(), 0, MAX_NAMES_BYTES))?;
    let columns = Vec::from_iter(rest[..length].split(',').map(str::trim_ascii));
    if !columns.iter().any(|column| input.vocabulary.is_field(column)) {
        return None;
    }
    let rows = rest[length + 1..].strip_prefix(',')?.trim_ascii_start();
    add_rows(text, text.len() - rows.len(), &columns, records)
}
