//! Takes a key's types from a value that only names, describes or counts its field, as code and captions do.

use aesp_data_types::{
    forms::is_date_call,
    keys::{Key, Role},
    rule::is_among,
};
use aesp_decode::json::{Leaf, Step};
use aesp_records::Form;
use aesp_scan::tenant;
use aesp_values::{
    couples, everyday, given_names,
    names::{is_keyword_name, is_written_as_name},
    source_code,
};

use super::{Evidence, captions, scope::Scope};

const STEP_KEYS: [&str; 6] =
    ["run", "uses", "command", "script", "ansible.builtin.command", "ansible.builtin.shell"];
/// Words that make a value in capitals a placeholder.
const INSTRUCTIONS: [&str; 7] = ["REPLACE", "INSERT", "ENTER", "PASTE", "PUT", "HERE", "EXAMPLE"];
/// How much of a step is searched for its second line.
const MAX_STEP_BYTES: usize = 256;

impl<'d> Evidence<'d> {
    /// Returns a value's key, without its types if the value only names one.
    #[inline]
    pub(super) fn key_for(&self, scope: &Scope<'d>, leaf: &Leaf<'_>) -> Key<'d> {
        if scope.key.is_field() {
            self.field_for(scope, leaf)
        } else if leaf.within.is_some() {
            self.detector.rules.keys.read_inner_alias(leaf.name()).unwrap_or(scope.key)
        } else {
            scope.key
        }
    }

    fn field_for(&self, scope: &Scope<'d>, leaf: &Leaf<'_>) -> Key<'d> {
        let key = scope.key;
        // The `name` of a repository is no finding either way.
        if key.rules.is_empty() && scope.parent.role == Role::Thing {
            return key;
        }
        let name = Self::key_text(&self.labels, scope, leaf);
        // Nor is its path.
        if scope.parent.role == Role::Thing && name == "full_name" && couples::is_path(leaf.text) {
            return Key { rules: &[], ..key };
        }
        // A result may describe its columns, each with a `name`.
        if name == "name" && self.detector.rules.keys.is_alias(name) {
            if is_among_columns(leaf) {
                return Key::default();
            }
            if is_column_name(leaf.text) {
                return Key { rules: &[], weak: key.rules.first().map(|rule| &**rule), ..key };
            }
        }
        // Only a program has anything but values under a key that a tenant lists.
        if key.rules.iter().any(|rule| tenant::is_field(rule))
            && leaf.form() == Form::Data
            && !is_echo(name, leaf.text)
        {
            return key;
        }
        if (key.is_joined && !builds_object(name)) || is_own_password(key, name, leaf) {
            return key;
        }
        let is_code = match leaf.written.map(|written| written.form) {
            None => false,
            Some(_) if is_qualified_name(name, leaf) => true,
            Some(Form::Data | Form::Prose) if is_birth_date(key) && is_date_call(leaf.text) => false,
            Some(Form::Data) if leaf.text.ends_with("<br>") => false,
            Some(_) if key.is_name() && is_stand_in(name, leaf) => true,
            Some(Form::Data) if is_quoted(leaf) || (key.is_name() && is_keyword_name(leaf.text)) => false,
            Some(Form::Literal) if key.is_name() && is_label(leaf.text) => true,
            // One word in lower case may be a surname, but under `fullname` it is a module.
            Some(Form::Literal)
                if key.is_certain
                    && !is_echo(name, "full name")
                    && leaf.text.bytes().all(|byte| byte.is_ascii_lowercase()) =>
            {
                (key.is_name() && everyday::is_stand_in(leaf.text))
                    || source_code::is_name(name, leaf.text, Form::Literal)
            }
            Some(Form::Literal) if key.is_name() && !is_written_as_name(leaf.text) => true,
            Some(Form::Literal) if is_size(key, leaf) || is_numbered_field(key, leaf.text) => true,
            Some(form) => source_code::is_name(name, leaf.text, form),
        };
        let is_about_field = is_code
            || is_echo(name, leaf.text)
            || is_count(name)
            || is_change(name, leaf.text)
            || (leaf.written.is_some() && describes_change(name, leaf))
            || (scope.parent.role == Role::Serial && is_measure(key, leaf))
            || (name == "name" && leaf.written.is_some() && names_step(leaf))
            || (leaf.written.is_some() && (is_make_target(name, leaf) || is_substituted(leaf)))
            || builds_object(name)
            || key.is_count(leaf.text)
            || captions::is_caption(&self.detector.rules.keys, key, name, leaf.text, leaf.form());
        if is_about_field { Key { rules: &[], weak: None, ..key } } else { key }
    }
}

/// Returns whether a setting has a password that reads like a variable: `DB_PASSWORD=dbpassword`, `DB_PASSWORD=ACME_PROD_PW`.
fn is_own_password(key: Key<'_>, name: &str, value: &Leaf<'_>) -> bool {
    if value.form() != Form::Data || !key.rules.first().is_some_and(|rule| rule.data_type.is_secret()) {
        return false;
    }
    let is_variable = name.contains('_') && !name.contains(char::is_lowercase);
    let has_own_words = is_variable && is_column_name(value.text) && is_echo(name, value.text);
    has_own_words || (is_in_capitals(name, value.text) && fills_setting(name, value, is_variable))
}

/// Returns whether a value is words in capitals that are neither its key nor a placeholder.
fn is_in_capitals(name: &str, value: &str) -> bool {
    value.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_')
        && !value.ends_with(name)
        && !value.eq_ignore_ascii_case(name)
        && !value.split('_').any(|word| INSTRUCTIONS.contains(&word))
}

/// Returns whether a value ends a line of an env file or an INI file, where a reference would begin with a sign.
fn fills_setting(name: &str, value: &Leaf<'_>, is_variable: bool) -> bool {
    let text = value.string().text;
    let (before, rest) = text.split_at(value.in_string(0..0).start);
    let is_ini = matches!(text.as_bytes(), [b'[', b'a'..=b'z' | b'A'..=b'Z', ..]);
    let sign = if is_ini && before.ends_with(' ') { " = " } else { "=" };
    let assigned = before.strip_suffix(sign);
    let Some(lead) = assigned.and_then(|assigned| assigned.strip_suffix(name)) else { return false };
    let lead = lead.trim_end_matches("export ").trim_end_matches(['+', '-']);
    (is_variable || is_ini)
        && (lead.is_empty() || lead.ends_with('\n'))
        && rest.lines().next() == Some(value.text)
}

/// Returns whether a `name` stands above the command of a workflow's or a playbook's step.
fn names_step(value: &Leaf<'_>) -> bool {
    let rest = &value.string().text[value.in_string(0..0).start..];
    let next = rest[..rest.floor_char_boundary(MAX_STEP_BYTES)].lines().nth(1).unwrap_or_default();
    let key = next.strip_prefix("  ").and_then(|line| line.trim_start().split_once(':'));
    key.is_some_and(|(key, _)| STEP_KEYS.contains(&key)) && !given_names::has_given_name(value.text)
}

/// Returns whether a value is a command with arguments in a shell's backticks.
fn is_substituted(value: &Leaf<'_>) -> bool {
    let before = &value.string().text[..value.in_string(0..0).start];
    let Some((program, arguments)) = value.text.split_once(' ') else { return false };
    before.ends_with("=`")
        && program.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'/')
        && (arguments.contains(['/', '|', '$']) || arguments.starts_with('-') || arguments.contains(" -"))
}

/// Returns whether a key begins a rule of a Makefile, whose value is other targets above a recipe.
fn is_make_target(key: &str, value: &Leaf<'_>) -> bool {
    let (before, rest) = value.string().text.split_at(value.in_string(0..0).start);
    let margin = before.strip_suffix(": ").and_then(|before| before.strip_suffix(key));
    let is_in_target = |sign: char| sign.is_ascii_lowercase() || " -_".contains(sign);
    let begins_command = |sign: char| sign.is_ascii_lowercase() || "@$.".contains(sign);
    margin.is_some_and(|margin| margin.is_empty() || margin.ends_with('\n'))
        && key.chars().all(is_in_target)
        && rest
            .trim_start_matches(is_in_target)
            .strip_prefix("\n\t")
            .is_some_and(|recipe| recipe.starts_with(begins_command))
}

/// Returns whether a program's string is a label, a state or the name of a view.
fn is_label(literal: &str) -> bool {
    everyday::is_common_word(literal) || everyday::is_ordinary_phrase(literal)
}

/// Returns whether a line of a changelog reads as a field: `Fix password: reset link expired too early`.
fn is_change(key: &str, value: &str) -> bool {
    ["Fix ", "Fixed ", "Improve ", "Improved "].iter().any(|verb| key.starts_with(verb))
        && value.starts_with(char::is_lowercase)
        && value.contains(' ')
}

/// Returns whether a value goes on as a changelog does after a field's name in a bullet: `- Last name: Allow apostrophes`.
fn describes_change(key: &str, value: &Leaf<'_>) -> bool {
    const VERBS: [&str; 10] =
        ["Add", "Allow", "Accept", "Fix", "Remove", "Rename", "Require", "Support", "Trim", "Validate"];
    let span = value.in_string(0..0);
    let (before, rest) = value.string().text.split_at(span.start);
    let Some(words) = VERBS.iter().find_map(|verb| rest.strip_prefix(verb)?.strip_prefix(' ')) else {
        return false;
    };
    let bullet = before.strip_suffix(": ").and_then(|label| label.strip_suffix(key));
    let is_bullet = bullet.is_some_and(|bullet| bullet.ends_with("- ") || bullet.ends_with("* "));
    let goes_on = words
        .trim_start_matches(|sign: char| sign.is_ascii_digit() || sign == ' ')
        .starts_with(char::is_lowercase);
    is_bullet && key.starts_with(char::is_uppercase) && goes_on
}

fn is_column_name(value: &str) -> bool {
    value.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_')
}

/// Returns whether a value is a member of an item in a result's list of columns.
fn is_among_columns(value: &Leaf<'_>) -> bool {
    let list = value.path.and_then(|member| member.parent?.parent);
    list.is_some_and(|list| {
        matches!(list.step, Step::Name("columns" | "fields" | "cols" | "metaData" | "rowType"))
    })
}

fn is_quoted(value: &Leaf<'_>) -> bool {
    let before = &value.string().text[..value.in_string(0..0).start];
    before.strip_suffix('\0').unwrap_or(before).ends_with(['"', '\''])
}

/// Returns whether a program shows a text where a name is missing: `firstName ?? "there"`.
fn is_stand_in(key: &str, value: &Leaf<'_>) -> bool {
    let before = &value.string().text[..value.in_string(0..0).start];
    source_code::expects_fallback(before, key) && !given_names::has_given_name(value.text)
}

/// Returns whether a key and a word are all of a string, as in `"passwd:dir"` and `'password:reset'`.
fn is_qualified_name(key: &str, value: &Leaf<'_>) -> bool {
    let span = value.in_string(0..value.text.len());
    let text = value.string().text;
    let opening = text[..span.start].strip_suffix(':').and_then(|before| before.strip_suffix(key));
    opening.is_some_and(|before| before.ends_with(['"', '\'']))
        && text[span.end..].starts_with(['"', '\''])
        && value.text.bytes().all(|byte| byte.is_ascii_lowercase())
}

/// Returns whether a number in source code has a unit, or is too short for its field, as in `widths = { phone: 160 }`.
fn is_size(key: Key<'_>, value: &Leaf<'_>) -> bool {
    let is_longer =
        key.rules.first().is_some_and(|rule| rule.data_type.identifies || rule.row.name == "LOCATION");
    let has_unit = ["px", "em", "rem"]
        .iter()
        .any(|unit| value.text.strip_suffix(unit).is_some_and(|number| number.parse::<f32>().is_ok()));
    is_longer
        && (has_unit || (value.text.parse::<u16>().is_ok_and(|number| number < 1_000) && !is_quoted(value)))
}

/// Returns whether a small number can only measure its field, as below `columnWidths` or `maxLength`.
fn is_measure(key: Key<'_>, value: &Leaf<'_>) -> bool {
    let is_longer = key.shows_person() || key.rules.first().is_some_and(|rule| rule.data_type.is_secret());
    is_longer && value.text.parse::<u16>().is_ok_and(|number| number < 1_000)
}

fn is_birth_date(key: Key<'_>) -> bool {
    key.rules.first().is_some_and(|rule| rule.row.name == "DATE_OF_BIRTH")
}

/// Returns whether a value only repeats its key, as a heading or a translation does.
fn is_echo(key: &str, value: &str) -> bool {
    fn letters(text: &str) -> impl Iterator<Item = u8> {
        text.bytes().filter(|byte| !b" _-".contains(byte)).map(|byte| byte.to_ascii_lowercase())
    }
    letters(key).eq(letters(value))
}

/// Returns whether a query's column measures a field: `COUNT(phone)`.
fn is_count(key: &str) -> bool {
    key.ends_with(')') && key.split_once('(').is_some_and(|(name, _)| is_among(&["count", "length"], name))
}

/// Returns whether a query's column is named by a call such as `json_object('address', address)`. Its value has keys of its own.
fn builds_object(key: &str) -> bool {
    key.ends_with(')') && key.to_ascii_lowercase().replace("group_object(", "").contains("_object(")
}

/// Returns whether a name, a phone number or a date is expected, and a value is a program's name with a number: `customfield_10042`.
fn is_numbered_field(key: Key<'_>, value: &str) -> bool {
    let has_no_such_values = |name: &str| matches!(name, "PERSON" | "PHONE_NUMBER" | "DATE_OF_BIRTH");
    let Some((word, number)) = value.rsplit_once('_') else { return false };
    key.rules.first().is_some_and(|rule| has_no_such_values(rule.row.name))
        && word.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_')
        && number.parse::<u16>().is_ok()
}
