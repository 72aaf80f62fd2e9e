//! Checks whether a single value can be what its key or form suggests. `aesp_detect` finds the values, and weighs their surroundings.
//!
//! | values | modules |
//! |---|---|
//! | identifiers | [`checksums`], [`dates`], [`message_ids`], [`phones`], [`versions`], and [`plausible`] for all that has no check digit |
//! | names | [`names`], [`couples`], [`declensions`], [`given_names`], [`honorifics`], [`mailbox`], [`named_lines`], [`nearby_names`], [`speakers`]; [`places`], [`things`] and [`everyday`] for those of no person |
//! | layouts | [`margins`], [`lists`], [`file_names`] |
//! | keys | [`key_words`], [`key_nouns`], [`languages`] |
//! | addresses | [`postal`] |
//! | secrets | [`credentials`], [`private_keys`], [`headers`], [`defaults`], [`passwords`], [`passphrases`], [`password_commands`], [`continued`], [`diffs`] |
//! | what only names, describes or hides a value | [`source_code`], [`captions`], [`translations`], [`validation`], [`masks`] |

pub mod artifacts;
pub mod binary;
pub mod captions;
pub mod cells;
pub mod checksums;
pub mod continued;
pub mod couples;
pub mod credentials;
pub mod dates;
pub mod declensions;
pub mod defaults;
pub mod diffs;
pub mod display_names;
mod east_asian;
pub mod entries;
pub mod everyday;
pub mod file_names;
pub mod given_names;
pub mod handles;
pub mod headers;
pub mod honorifics;
pub mod joined;
pub mod key_kinds;
pub mod key_nouns;
pub mod key_words;
pub mod languages;
pub mod ldif;
pub mod lists;
pub mod mailbox;
pub mod margins;
pub mod masks;
pub mod mentions;
pub mod message_ids;
pub mod name_variants;
pub mod named_lines;
pub mod names;
pub mod nearby_names;
pub mod passphrases;
pub mod password_commands;
pub mod passwords;
pub mod patterns;
pub mod phones;
pub mod places;
pub mod plausible;
pub mod postal;
pub mod private_keys;
pub mod quotes;
pub mod settings;
pub mod source_code;
pub mod speakers;
pub mod surroundings;
pub mod things;
pub mod translations;
pub mod validation;
pub mod versions;
