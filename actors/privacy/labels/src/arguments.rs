//! In a command's list of arguments, an option is the key of the next item.

use aesp_data_types::keys::Keys;

use crate::{Label, Labels};

/// What an item of a list may be.
#[derive(Default)]
pub(crate) enum Argument<'d> {
    #[default]
    Other,
    /// A program that takes a password after the short option with this letter.
    Program(u8),
    Short(u8),
    Long(Label<'d>),
    Value,
}

impl<'d> Argument<'d> {
    pub(crate) fn of(text: &str, keys: &'d Keys) -> Self {
        match text.as_bytes() {
            [b'-', letter] => Self::Short(*letter),
            [b'-', ..] => {
                aesp_records::option_key(text).map_or(Self::Other, |name| Self::Long(label(name, keys)))
            }
            _ => aesp_records::password_option(text).map_or(Self::Value, Self::Program),
        }
    }
}

fn label<'d>(name: &str, keys: &'d Keys) -> Label<'d> {
    Label { text: name.into(), key: keys.read(name.as_bytes()) }
}

/// What the items of a list so far say about the next.
#[derive(Default)]
pub(crate) struct Command<'d> {
    password_option: Option<u8>,
    option: Option<Label<'d>>,
}

impl<'d> Command<'d> {
    pub(crate) fn add(
        &mut self,
        argument: Argument<'d>,
        member: usize,
        keys: &'d Keys,
        found: &mut Labels<'d>,
    ) {
        match (self.option.take(), argument) {
            (Some(option), Argument::Value) => found.add_pair(option, [member]),
            (_, Argument::Program(letter)) => self.password_option = Some(letter),
            (_, Argument::Short(letter)) if self.password_option == Some(letter) => {
                self.option = Some(label("password", keys));
            }
            (_, Argument::Long(option)) if option.key.is_field() => self.option = Some(option),
            _ => {}
        }
    }
}
