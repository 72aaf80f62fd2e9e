//! The call pipeline: authentication ([`Authenticator`]), authorisation ([`Access`]) and the stages of a tool call ([`Calls`]). Each stage
//! is a type that only the previous stage can construct. The pipeline is a separate crate because it needs every component, and every
//! endpoint needs it.
//!
//! # Views
//!
//! Decisions read a [`View`]: an immutable snapshot of a tenant, loaded at one read version and replaced when the tenant's revision
//! changes. A node refreshes the view, the limits and the Runtime connections before it acknowledges a change. A store watch reports
//! changes made by other processes.
//!
//! A refresh reads only the changed principals, roles, assignments, policies and contracts, into persistent maps that share the rest with
//! the previous view. A node that is too far behind reloads everything. A large catalogue is updated first, in short transactions. A view
//! that fails to load is dropped, so that a stale one is never used.
//!
//! # Rechecks
//!
//! A permit is compared with the current view before dispatch, before each stream part and before the answer. A waiting call is notified of
//! a new view immediately, and ends if its permission is gone. A read is answered only if its grant still holds once its audit event is
//! durable. No data of a session is returned after the request that ended the session has returned.
//!
//! The authoriser does no I/O. If it lacks a remote decision point's answer, it denies and returns the query. The pipeline sends the query
//! and authorises again; the recheck before dispatch catches any change in between.
//!
//! # Toolsets
//!
//! A caller whose [`Source`] names a toolset gets only what that offers ([`View::offer_to`]). Admission turns a short name into the
//! contract's own, so the later stages, policies and events know only that. The offer is checked with each decision, so rechecks cover it.
//! The crate `aesp-toolsets` describes the rest.
//!
//! In search mode, the MCP endpoint has taken the call out of its wrapper. Each decision checks what that wrapper may call, and a tool that
//! [`Calls::search_tools`] wouldn't find is refused as one that doesn't exist.
//!
//! # Idempotency and store cost
//!
//! A call is identified by `(session, invocation_id)` and the SHA-256 of its tool, version and canonical arguments. A repeat gets the
//! recorded outcome.
//!
//! A call costs one commit and two rounds of reads: the outcome row with the tenant's keys, then the shard row with the keys in the commit.
//! With an intent it costs two commits and still two rounds, because the intent's transaction reads the outcome. Authentication by
//! certificate adds one read. `tests/pipeline/store_budget.rs` counts these at the engine. A call that is scanned for personal data adds a
//! round each for its keys, for tokens and for consent; its new rows join the call's commit unless they are many. A charge adds a row
//! for each budget to the call's own commit; a node's lease on a budget is a commit for many calls. A call of a server that uses OAuth reads
//! its connection, and commits no more unless its token must be refreshed.
//!
//! Provenance reads what other calls have added if that could change the call's flags, and again if the call has something to add. That
//! joins the call's commit. Only a part of a stream or a replayed result that adds something takes a commit of its own.

mod abandoned;
mod access;
mod admitted;
mod allowed;
mod answered;
mod answers;
mod approval;
mod approved;
mod approvers;
mod attributed;
mod authenticate;
mod authorization;
mod caller;
mod calls;
mod capacity;
mod captured;
mod cause;
mod commit;
mod concealed;
mod confirmation;
mod connected;
mod connection;
mod consent;
mod consult;
mod continued;
mod decided;
mod disclosure;
mod dispatched;
mod drain;
mod drift;
mod ending;
mod error;
mod exported;
mod found;
mod funded;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod held;
mod inspected;
mod inspection;
mod instructions;
mod intent;
mod interrupted;
mod invoke;
mod isolation;
mod kept;
mod late;
mod lent;
mod links;
mod listed;
mod local;
mod masked_links;
mod measured;
mod metrics;
mod names;
mod new_session;
mod open;
mod outcomes;
mod outer;
mod own_name;
mod own_tools;
mod past;
mod paused;
mod permitted;
mod placeholders;
mod price;
mod protected;
mod protection;
mod questions;
mod recorded;
mod refused;
mod rejected;
mod repeats;
mod replied;
mod request;
mod resend;
mod reserved;
mod resolvers;
mod screened;
mod search;
mod stream;
mod streamed;
mod summary;
mod suspicion;
mod throttle;
mod timings;
mod tools;
mod toolset;
mod unrecorded;
mod unsent;
mod validated;
mod view;
mod views;
mod withheld;
mod wrapped;

pub use access::{Access, Granted};
pub use admitted::UNADMITTED;
pub use answers::answer_id;
pub use approvers::{held_call_is_the_tenants, held_calls_are_hidden, no_administrator_decides};
pub use authenticate::{Authenticator, bound_to_toolset};
pub use caller::{Caller, Means, Shown, Source};
pub use calls::{Calls, Parts as CallParts, RunningCalls};
pub use cause::ShownTarget;
pub use confirmation::{ConsoleUser, ShownCall};
pub use consult::Ask;
pub use disclosure::data_resource;
pub use drain::{Drain, Tracked, Work};
pub use error::{Error, tenant_access_denied};
pub use late::Late;
pub use metrics::{LabelBounds, Metrics};
pub use names::{McpNames, Route};
pub use request::{CallRequest, InvocationId, session_id};
pub use resend::Resend;
pub use resolvers::name_who_resolves;
pub use search::{FoundTools, ToolQuery};
pub use unrecorded::{MAY_HAVE_RUN, invites_retry, unknown_if_begun};
pub use view::{View, subject};
pub use views::Views;
