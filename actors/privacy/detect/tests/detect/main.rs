//! The detector, from outside its crate.
#![cfg(test)]

mod about_fields;
mod allowed;
mod ambiguous;
mod answers;
mod applications;
mod awkward_notes;
mod blobs;
mod bound_arguments;
mod characters;
mod clients;
mod column_lists;
mod columns;
mod contacts;
mod converted_tables;
mod covered;
mod cuts;
mod damaged_rows;
mod dates;
mod declarations;
mod decorated;
mod defaults;
mod details;
mod dumps;
mod enclosed;
mod entries;
mod escaped_labels;
mod escaped_quotes;
mod every_format;
mod exports;
mod false_escapes;
mod field_rows;
mod files;
mod filled_forms;
mod folded_lines;
mod formats;
mod free_text;
mod groups;
mod halves_of_names;
mod headed;
mod headers;
mod headless;
mod highlights;
mod hunks;
mod irregular;
mod joined_rows;
mod joined_strings;
mod json_cells;
mod layouts;
mod long_headings;
mod lookalikes;
mod loose_headings;
mod mail;
mod mail_parts;
mod maps;
mod margins;
mod marked;
mod messages;
mod named_columns;
mod named_lines;
mod observations;
mod offices;
mod one_person;
mod one_record;
mod ordinary;
mod page_breaks;
mod parts_of_values;
mod printed_layouts;
mod printed_strings;
mod programs;
mod projects;
mod records;
mod remainder;
mod remarks;
mod remembered;
mod renamed;
mod rendering;
mod rules;
mod scripts;
mod sensitive_outputs;
mod services;
mod sheets_with_labels;
mod short_forms;
mod short_rows;
mod signs_in_headings;
mod spaced_rows;
mod sparse_tables;
mod split_keys;
mod split_lines;
mod statement_logs;
mod structures;
mod tenants;
mod texts_in_cells;
mod titled_lists;
mod transcripts;
mod typeset;
mod unkeyed;
mod unlisted;
mod unmarked_labels;
mod unquoted_rows;
mod unusual;
mod value_ends;
mod whole_files;
mod whole_values;
mod wording;
mod wrapped_headings;
mod wrappers;

use aesp_detect::{Detector, Finding, Hints, Place, splice};

fn masked(input: &[u8], findings: &[Finding]) -> String {
    let mask = |finding: &Finding| match finding.place {
        Place::Number => Some("0".into()),
        _ => Some(format!("[{}]", finding.data_type.name)),
    };
    String::from_utf8(splice(input, findings, mask)).unwrap()
}
