//! The gRPC services of a node.
//!
//! A request passes the [`guard`], which authenticates it; is [forwarded](forward) if another node owns its session; and reaches one of the
//! [`services`], which authorises it, calls a component and converts the answer.

pub mod forward;
pub mod guard;
mod peers;
mod possession;
mod precedence;
mod propagation;
pub mod services;
mod slots;

pub use peers::Others;
pub use possession::Possessions;
pub use precedence::Precedence;
pub use propagation::Propagation;
pub use slots::{Slot, Slots};
