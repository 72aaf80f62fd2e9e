//! Tables whose header is a comment, as logs and scientific programs write it: `#Fields: id name`, `# id name`.
//!
//! Sources: W3C's Extended Log File Format, Zeek's logs, NumPy's `savetxt`.

use aesp_record_model::words::begins_with;

use super::{Candidate, delimited, spaced, table::Table};

pub(super) fn read<'t>(candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    let line = candidate.line;
    let mark = ["#fields: ", "#fields\t", "# "].into_iter().find(|mark| begins_with(line.text, mark))?;
    let mut rest = candidate.rest.clone();
    if rest.clone().next()?.text.starts_with("#types\t") {
        rest.next();
    }
    let first_row = rest.clone().next()?;
    let bare = Candidate { line: line.skip(mark.len()), rest, ..*candidate };
    match mark {
        "#fields\t" => {
            let mut table = delimited::read(&bare)?;
            table.rows.retain(|row| !bare.rest.text[row.span.clone()].starts_with("#close"));
            Some(table)
        }
        // Any comment has words, and any statement below it too.
        "# " if !first_row.text.split(' ').any(spaced::has_date_or_mail) => None,
        _ => spaced::read(&bare),
    }
}
