use std::{str::FromStr, sync::Arc};

use cedar_policy::{PolicyId, PolicySet, ValidationMode};

use crate::{complexity, definition, index::Entry, schema::vocabulary, template};

/// The longest text of a policy, and the most Cedar policies in it.
const MAX_TEXT_BYTES: usize = 32 * 1024;
pub(crate) const MAX_POLICIES: usize = 100;

/// Checks the size of a text that is compiled several times.
pub(crate) fn check_copies(text: &str, copies: usize) -> Result<(), String> {
    const MAX_BYTES: usize = 4 * MAX_TEXT_BYTES;
    if text.len() * copies <= MAX_BYTES {
        return Ok(());
    }
    Err(format!("{copies} times the text are more than {MAX_BYTES} bytes; split it"))
}

/// Returns how many policies a text amounts to at most, without Cedar's parser: it is asked within transactions.
pub(crate) fn rules(text: &str) -> usize {
    if definition::is_definition(text) {
        return definition::rules(text);
    }
    (text.matches(';').count() + text.matches("link_").count()).min(MAX_POLICIES)
}

/// Returns every reason why the text is not a valid set of policies; empty when it is one.
#[must_use]
pub fn validate(text: &str) -> Vec<String> {
    compile(&Arc::from("policy"), text).err().unwrap_or_default()
}

/// Parses and validates.
pub(crate) fn compile(source: &Arc<str>, text: &str) -> Result<Vec<Entry>, Vec<String>> {
    let entries = recompile(source, text)?;
    let set = PolicySet::from_policies(entries.iter().map(|entry| entry.policy.clone()));
    let faults = faults(&set.map_err(|error| vec![error.to_string()])?);
    if faults.is_empty() { Ok(entries) } else { Err(faults) }
}

/// Parses a text that was validated against this very schema before.
pub(crate) fn recompile(source: &Arc<str>, text: &str) -> Result<Vec<Entry>, Vec<String>> {
    if text.len() > MAX_TEXT_BYTES {
        return Err(vec![format!("the text is longer than {MAX_TEXT_BYTES} bytes")]);
    }
    if definition::is_definition(text) {
        return definition::compile(source, text).map_err(|fault| vec![fault]);
    }
    complexity::check(text).map_err(|fault| vec![fault])?;
    let parsed = PolicySet::from_str(text)
        .map_err(|errors| errors.iter().map(|error| located(error, text)).collect::<Vec<_>>())?;
    let linked = template::link(&parsed, text).map_err(|fault| vec![fault])?;
    let count = parsed.num_of_policies() + linked.len();
    if count == 0 || count > MAX_POLICIES {
        return Err(vec![format!("a text holds 1 to {MAX_POLICIES} policies, this one {count}")]);
    }
    // A type's name has one spelling in Cedar; a link is a string, which has many.
    let names_groups = text.contains("Group") || !linked.is_empty();
    let named = parsed.policies().chain(&linked).map(|policy| {
        let number = policy.id().to_string().trim_start_matches("policy").to_owned();
        let policy = policy.new_id(PolicyId::new(format!("{source}#{number}")));
        Entry { names_groups, ..Entry::new(policy, source.clone()) }.with_reads()
    });
    Ok(named.collect())
}

/// Returns a parser's error with the line that it points to.
fn located(error: &impl miette::Diagnostic, text: &str) -> String {
    let before =
        error.labels().and_then(|mut labels| labels.next()).and_then(|label| text.get(..label.offset()));
    match before {
        Some(before) => format!("{error} (line {})", before.matches('\n').count() + 1),
        None => error.to_string(),
    }
}

/// Validates strictly. Warnings count: a policy that can never apply protects nobody.
fn faults(set: &PolicySet) -> Vec<String> {
    let result = vocabulary().validator.validate(set, ValidationMode::Strict);
    let errors = result.validation_errors().map(ToString::to_string);
    errors.chain(result.validation_warnings().map(ToString::to_string)).collect()
}
