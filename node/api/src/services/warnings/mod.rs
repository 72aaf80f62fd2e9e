//! The warnings that only one service gives. [`aesp_node_service::warnings`] has the shared ones.

pub(super) mod cost;
pub(super) mod privacy;

use aesp_node_service::{Base, warnings::MAX_MISSING};
