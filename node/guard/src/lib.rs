//! What stands in front of a node's services.
//!
//! A request passes the [`guard`], which authenticates it, and is [forwarded](forward) if another node owns its session.
//! [`Slots`] and [`Precedence`] bound what streams and logins take of the node.

pub mod forward;
pub mod guard;
mod peers;
mod possession;
mod precedence;
mod slots;
mod status;
pub mod toolset;

pub use peers::Others;
pub use possession::Possessions;
pub use precedence::Precedence;
pub use slots::{Slot, Slots};
pub use status::{Component, OwnStatus, ReadinessProbe};
