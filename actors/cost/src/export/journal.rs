//! The double-entry journal, as hledger and ledger read it.

use std::collections::BTreeMap;

use aesp_proto::v1;

use super::{Account, description};
use crate::{Micros, decimal};

/// In a journal these would begin a comment, a subaccount, a tag or a date.
const RESERVED: [char; 6] = [';', ':', ',', '|', '[', ']'];
const NO_COST_CENTER: &str = "unassigned";
const NO_TOOL: &str = "corrections";

/// Appends a row as a balanced transaction of a journal, which books it to its cost centre's expenses.
pub fn journal(out: &mut Vec<u8>, account: &Account, row: &v1::UsageRow) {
    let project = if is_merged(account, row) { plain(&row.project) } else { escaped(&row.project) };
    let tag = if row.project.is_empty() { String::new() } else { format!("  ; project:{project}") };
    let cost = Micros::from(row.cost_micros);
    let currency = &account.currency;
    let entry = format!(
        "{}{tag}\n    {}  {} {currency}\n    liabilities:tools  {} {currency}\n\n",
        heading(account, row),
        expenses(account, row),
        decimal(cost),
        decimal(-cost),
    );
    out.extend_from_slice(entry.as_bytes());
}

/// Returns a transaction's date and description.
///
/// hledger ends a description at `;`, reads tags in the rest, and has no escape. So a comma stands for it, and the exact text is in a
/// comment before the transaction, where neither program reads tags or dates.
fn heading(account: &Account, row: &v1::UsageRow) -> String {
    let day = &row.time;
    let text = description(account, row);
    if account.without_punctuation.iter().any(|month| day.starts_with(month.as_str())) {
        return format!("{day} {}", plain(&text));
    }
    let text = text.replace(char::is_control, " ");
    if text.contains(';') {
        return format!("; {text}\n{day} {}", text.replace(';', ","));
    }
    format!("{day} {text}")
}

/// Warns of the first account that different names share, as they can in months that an earlier release closed.
#[must_use]
pub fn shared_account(account: &Account, rows: &[v1::UsageRow]) -> Option<String> {
    let mut owners = BTreeMap::new();
    for row in rows {
        let name = expenses(account, row);
        let owner = (&row.cost_center, &row.tool);
        if *owners.entry(name.clone()).or_insert(owner) != owner {
            return Some(format!(
                "different cost centres or tools share the account {name:?}, because months that an earlier release closed keep their accounts; --format focus keeps them apart"
            ));
        }
    }
    None
}

fn is_merged(account: &Account, row: &v1::UsageRow) -> bool {
    account.merged_accounts.iter().any(|month| row.time.starts_with(month.as_str()))
}

/// Returns the account to which a row is booked.
fn expenses(account: &Account, row: &v1::UsageRow) -> String {
    if is_merged(account, row) {
        return merged_expenses(account, row);
    }
    let cost_center = subaccount(&row.cost_center, NO_COST_CENTER);
    let tool = subaccount(&row.tool, NO_TOOL);
    format!("expenses:tools:{cost_center}:{tool}")
}

/// Returns the account in a month whose statement lacks the term `distinct_accounts`.
fn merged_expenses(account: &Account, row: &v1::UsageRow) -> String {
    let cost_center = match row.cost_center.as_str() {
        "" => NO_COST_CENTER.to_owned(),
        NO_COST_CENTER if account.is_revised(row) => format!("{NO_COST_CENTER} (named)"),
        name => plain(name),
    };
    let tool = if row.tool.is_empty() { NO_TOOL.to_owned() } else { plain(&row.tool) };
    format!("expenses:tools:{cost_center}:{tool}")
}

/// Returns a subaccount that no other name has. That of the empty name is `unnamed`.
fn subaccount(name: &str, unnamed: &str) -> String {
    match name.strip_prefix(unnamed) {
        Some("") => format!("{unnamed} (named)"),
        Some(" (named)") => format!("{unnamed}%20(named)"),
        _ if name.is_empty() => unnamed.to_owned(),
        _ => escaped(name),
    }
}

/// Percent-encodes what a journal would misread, so that different names stay different.
fn escaped(name: &str) -> String {
    let mut out = String::new();
    for (at, character) in name.char_indices() {
        let rest = &name[at + character.len_utf8()..];
        let needs_escape = match character {
            // Two spaces would end the account, and one at either end would be dropped.
            ' ' => out.is_empty() || out.ends_with(' ') || rest.is_empty(),
            '%' => rest.bytes().take(2).filter(u8::is_ascii_hexdigit).count() == 2,
            _ => character.is_whitespace() || character.is_control() || RESERVED.contains(&character),
        };
        if !needs_escape {
            out.push(character);
            continue;
        }
        for byte in character.encode_utf8(&mut [0; 4]).bytes() {
            out.push_str(&format!("%{byte:02X}"));
        }
    }
    out
}

/// Replaces what a journal would misread. Different texts can become the same.
fn plain(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ").replace(RESERVED, "_")
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::export::{focus, tests::acme};

    const NAMES: [(&str, &str); 13] = [
        ("a b", "a b"),
        ("a  b", "a %20b"),
        ("a\u{a0}b", "a%C2%A0b"),
        ("a %20b", "a %2520b"),
        ("a_b", "a_b"),
        ("a:b", "a%3Ab"),
        ("a;b", "a%3Bb"),
        ("'=a", "'=a"),
        ("=a", "=a"),
        ("Büro 50%", "Büro 50%"),
        ("", "unassigned"),
        ("unassigned", "unassigned (named)"),
        ("unassigned (named)", "unassigned%20(named)"),
    ];

    fn row(day: &str, cost_center: &str, tool: &str) -> v1::UsageRow {
        v1::UsageRow {
            time: day.into(),
            cost_center: cost_center.into(),
            tool: tool.into(),
            unit: "call".into(),
            ..Default::default()
        }
    }

    #[test]
    fn each_cost_center_has_its_own_account_in_both_formats() {
        let mut focus_rows = BTreeSet::new();
        for (name, written) in NAMES {
            let row = row("2026-11-02", name, "gpu");
            assert_eq!(expenses(&acme(), &row), format!("expenses:tools:{written}:gpu"));
            let mut out = Vec::new();
            focus(&mut out, &acme(), &row);
            let cells = csv::ReaderBuilder::new().has_headers(false).from_reader(out.as_slice());
            let cells = cells.into_records().next().unwrap().unwrap();
            let column = crate::export::FOCUS.split_whitespace().position(|head| head == "SubAccountId");
            assert!(focus_rows.insert(cells[column.unwrap()].to_owned()), "{name}");
        }
    }

    #[test]
    fn tools_and_projects_stay_apart_too() {
        for (tool, written) in [("", "corrections"), ("corrections", "corrections (named)"), ("a:b", "a%3Ab")]
        {
            let row = v1::UsageRow { project: "x,y".into(), ..row("2026-11-02", "labs", tool) };
            let mut out = Vec::new();
            journal(&mut out, &acme(), &row);
            let entry = String::from_utf8(out).unwrap();
            let expected = format!("; project:x%2Cy\n    expenses:tools:labs:{written}  ");
            assert!(entry.contains(&expected), "{entry}");
        }
    }

    #[test]
    fn a_reason_stays_whole_except_in_a_month_of_an_earlier_release() {
        for (day, reason, expected) in [
            ("2026-11-02", "See OPS-7: [a|b],  twice", "2026-11-02 Credit - See OPS-7: [a|b],  twice"),
            ("2026-11-02", "a; project:b", "; Credit - a; project:b\n2026-11-02 Credit - a, project:b"),
            ("2026-10-02", "a;  project:b", "2026-10-02 Credit - a_ project_b"),
        ] {
            let row =
                v1::UsageRow { category: "credit".into(), reason: reason.into(), ..row(day, "labs", "gpu") };
            assert_eq!(heading(&acme(), &row), expected);
        }
    }

    #[test]
    fn a_month_of_an_earlier_release_keeps_its_accounts_with_a_warning() {
        let rows = |day: &str| ["a b", "a b", "a  b"].map(|name| row(day, name, "gpu"));
        assert_eq!(shared_account(&acme(), &rows("2026-11-02")), None);
        let warning = shared_account(&acme(), &rows("2026-10-02")).unwrap();
        assert!(warning.contains("\"expenses:tools:a b:gpu\""), "{warning}");
    }
}
