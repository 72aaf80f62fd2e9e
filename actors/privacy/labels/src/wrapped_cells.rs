//! Reads rows and cells that are wrapped in records as a list of lists: `[{"Data": [{"VarCharValue": "dob"}]}]`.

use std::mem::take;

use aesp_data_types::member_names::Uses;
use aesp_decode::json::{Member, Shape};

use crate::Scope;

/// Returns whether a member has the text of a cell, in the answers of Google Sheets and Amazon Athena.
pub(crate) fn is_cell_value(name: &str) -> bool {
    matches!(name, "formattedValue" | "VarCharValue")
}

/// Gives a wrapper the label or the items of a member that has ended. Returns whether the wrapper now stands for the member.
pub(crate) fn pass_on<'d>(inner: &mut Scope<'d>, outer: &mut Scope<'d>, member: Member<'_>) -> bool {
    match member.shape {
        Shape::Scalar if inner.is_asked && is_cell_value(member.name()) => {
            outer.label = inner.label.take();
            outer.has_wrapped_cells = true;
        }
        Shape::Record if inner.has_wrapped_cells && inner.position.is_some() => {
            outer.has_wrapped_cells = true
        }
        Shape::List if inner.has_wrapped_cells && inner.uses.has(Uses::CELLS) && outer.position.is_some() => {
            outer.items = take(&mut inner.items);
            return true;
        }
        _ => {}
    }
    false
}
