//! The passwords among the arguments that PHP prints in a stack trace: `#0 /app/Db.php(21): PDO->__construct('mysql:…', 'app', 'x')`.

use std::sync::LazyLock;

use aesp_record_model::{Input, Records};
use memchr::memmem::Finder;

use crate::{bound_arguments::add_row, code::password_position};

static FILE_END: LazyLock<Finder<'static>> = LazyLock::new(|| Finder::new(".php("));
/// How far after its file's name a frame's arguments begin at most.
const CALL_BYTES: usize = 192;

/// Adds a record for each frame of a function that takes a password.
pub(crate) fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) {
    let text = input.text;
    let mut read_to = input.start;
    for line_number in FILE_END.find_iter(text.as_bytes()).map(|at| at + FILE_END.needle().len()) {
        let frame = &text[line_number..text.floor_char_boundary(line_number + CALL_BYTES)];
        if line_number >= read_to
            && let Some(call) =
                frame.trim_start_matches(|sign: char| sign.is_ascii_digit()).strip_prefix("): ")
            && let Some((function, _)) = call.split_once('(')
            && let Some(position) = password_position(function.trim_end_matches("->__construct"))
        {
            let opener = line_number + frame.len() - call.len() + function.len();
            let mut keys = vec![""; position];
            keys.push("password");
            read_to = add_row(text, opener, &keys, records).unwrap_or(opener);
        }
    }
}
