//! A hunk may leave out the section that says what its values are. The hidden ones among them then show the type of the others.

use std::{ops::Range, sync::Arc};

use aesp_data_types::keys::Keys;
use aesp_scan::{BY_KEY, Basis, Hit, rule_names};
use aesp_values::{
    diffs,
    masks::is_masked,
    plausible,
    settings::{self, Setting},
};
use ahash::AHashMap;

/// So many hidden values show the type of their neighbours, if they are at least half of all.
const ENOUGH_HIDDEN: usize = 2;

/// The settings of a passage that are indented alike.
#[derive(Default)]
struct Neighbours<'a, 'd> {
    count: usize,
    /// All are of the first one's type.
    hidden: Vec<&'a Hit<'d>>,
}

/// Returns the values that replace a hidden one, that one replaces, or that stand among such. The hits are in order.
pub(crate) fn beside_hidden<'d>(keys: &Keys, text: &str, hits: &[Hit<'d>]) -> Vec<Hit<'d>> {
    if !hits.iter().any(is_hidden) {
        return Vec::new();
    }
    let passages = diffs::passages(text);
    let lines = passages.iter().skip(1).map(|passage| settings::in_passage(text, passage));
    lines.flat_map(|settings| in_passage(keys, text, &settings, hits)).collect()
}

fn is_hidden(hit: &Hit<'_>) -> bool {
    matches!(hit.basis, Basis::Remembered | Basis::Repeated)
}

fn in_passage<'d>(keys: &Keys, text: &str, settings: &[Setting<'_>], hits: &[Hit<'d>]) -> Vec<Hit<'d>> {
    let hit_in = |span: &Range<usize>| {
        hits.get(hits.partition_point(|hit| hit.end <= span.start)).filter(|hit| hit.start < span.end)
    };
    let mut changed = AHashMap::new();
    let mut levels = AHashMap::<usize, Neighbours<'_, 'd>>::new();
    for setting in settings {
        let level = levels.entry(setting.indent).or_default();
        level.count += 1;
        let whole =
            hit_in(&setting.value).filter(|hit| is_hidden(hit) && setting.value == (hit.start..hit.end));
        let Some(hit) = whole else { continue };
        if level.hidden.first().is_none_or(|first| Arc::ptr_eq(first.data_type, hit.data_type)) {
            level.hidden.push(hit);
        }
        if setting.is_changed {
            changed.insert((setting.indent, setting.key), hit);
        }
    }
    let like_model = |setting: &Setting<'_>| {
        let level = &levels[&setting.indent];
        let is_among_hidden = level.hidden.len() >= ENOUGH_HIDDEN && 2 * level.hidden.len() >= level.count;
        let model = match changed.get(&(setting.indent, setting.key)) {
            Some(other_side) if setting.is_changed => other_side,
            _ if is_among_hidden => level.hidden[0],
            _ => return None,
        };
        let hit =
            Hit::new(setting.value.start, setting.value.end, model.data_type, BY_KEY, Basis::Surroundings);
        resembles(text, &hit, model).then(|| hit.by(rule_names::COLUMN))
    };
    // A key with a type has already been judged.
    let has_type = |key: &str| !keys.read(key.as_bytes()).rules.is_empty();
    let open = settings.iter().filter(|setting| hit_in(&setting.value).is_none() && !has_type(setting.key));
    open.filter_map(like_model).collect()
}

fn resembles(text: &str, hit: &Hit<'_>, model: &Hit<'_>) -> bool {
    let value = &text[hit.start..hit.end];
    let hidden = &text[model.start..model.end];
    let is_quoted = |end: usize| text[end..].starts_with(['"', '\'']);
    let is_alike = if hit.data_type.is_secret() {
        plausible::password_not_count(value)
    } else if hit.data_type.name == "PERSON" {
        plausible::name(value) && plausible::leading_name(value) == value
    } else {
        plausible::has_digit(value)
            && value.contains(char::is_alphabetic) == hidden.contains(char::is_alphabetic)
    };
    let is_code = !is_quoted(hit.end) && (is_quoted(model.end) || plausible::is_code(value));
    is_alike && !is_code && !is_masked(value) && plausible::present(value) && 2 * value.len() >= hidden.len()
}
