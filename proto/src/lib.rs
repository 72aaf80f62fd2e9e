//! The wire contract of the AESP Host: the messages and services of `aesp.v1`, typed ids, and error codes with their mapping to gRPC
//! status. It also has `Clock` and `Entropy`, because every crate creates ids and timestamps, and the time limits of `stall`.
//! It depends on no other workspace crate.

pub mod actions;
mod backoff;
mod chain;
pub mod choice;
mod clock;
mod duration;
mod entropy;
mod error;
mod id;
mod invisible;
mod nearest;
mod operation;
mod position;
mod redact;
pub mod rejection;
pub mod stall;
mod text;
mod unary;
pub mod v1;
pub mod warning;

pub use actions::Action;
pub use backoff::Backoff;
pub use chain::chain;
pub use clock::{Clock, ManualClock, SystemClock, Timestamp};
pub use duration::{InvalidDuration, format_duration, parse_duration};
pub use entropy::Entropy;
pub use error::{Error, Result};
pub use id::{
    AlertId, ApprovalId, BudgetId, ConnectionId, ContainmentId, DecisionId, DeliveryId, DispatchId, EventId,
    HoldId, Id, IdKind, IncidentId, InvalidId, OauthConnectionId, OverrideId, PrincipalId, RequestId,
    ReviewId, SessionId, SilenceId, SubjectRequestId, TenantId, TimedInvocationId, TokenId, WriterId, kind,
};
pub use nearest::nearest;
pub use operation::{Access, Operation, Operations, descriptor_set, descriptors};
pub use position::{Epoch, Incarnation, Revision, ShardId};
pub use redact::{Redactor, percent_decoded, redact_url};
pub use text::{is_unprintable, printable, printable_line, without_bom};
pub use v1::ErrorCode;
