//! Names of those of an event's [fields](crate::Details::fields) that mean something to the log itself.

/// The [`TraceId`](crate::TraceId) of the request.
pub const TRACE_ID: &str = "trace_id";
/// The roles and policies that permitted it, with [`BETWEEN`] between them.
pub const PERMITTED_BY: &str = "permitted_by";
/// What stands between the entries of a list.
pub const BETWEEN: &str = "; ";
