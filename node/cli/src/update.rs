//! For commands that change only what their options name.

use crate::{context::Context, failure::Failure};

/// Replaces a stored list if its option was given.
pub(crate) fn replace_list<T>(stored: &mut Vec<T>, given: Vec<T>) {
    if !given.is_empty() {
        *stored = given;
    }
}

/// Replaces a stored value if its option was given.
pub(crate) fn replace_value<T>(stored: &mut T, given: Option<T>) {
    if let Some(given) = given {
        *stored = given;
    }
}

/// Returns what was read of the stored object. A caller who may write it but not read it is warned that `fields` are reset.
pub(crate) fn readable<T>(
    ctx: &Context,
    read: Result<Option<T>, Failure>,
    fields: &str,
) -> Result<Option<T>, Failure> {
    match read {
        Err(failure) if failure.is_denial() => {
            ctx.warnings.show(&format!("you may not read {fields}, so what you omit is not kept"));
            Ok(None)
        }
        read => read,
    }
}
