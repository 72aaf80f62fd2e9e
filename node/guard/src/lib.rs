//! What stands in front of a node's services.
//!
//! A request passes the [`guard`], which authenticates it, and is [forwarded](forward) if another node owns its session.

pub mod forward;
pub mod guard;
mod peers;
mod possession;

pub use peers::Others;
pub use possession::Possessions;
