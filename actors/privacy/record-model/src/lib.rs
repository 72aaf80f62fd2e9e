//! Records with keys, which the readers of all text formats fill, and the helpers that those readers share.

pub mod bytes;
mod encoding;
pub mod escaped_letters;
mod generated;
pub mod headings;
pub mod log_words;
pub mod margins;
mod model;
pub mod notices;
pub mod testing;
pub mod titles;
pub mod words;

pub use encoding::{Encoding, QUOTE_REFERENCES, SHELL_APOSTROPHES, SqlNotation, shell_apostrophe};
pub use generated::is_generated;
pub use model::{Container, Escapes, Event, Form, Input, Key, MAX_NESTING, Records, Value, Vocabulary};
