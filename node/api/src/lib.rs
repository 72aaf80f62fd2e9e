//! The gRPC services of a node.
//!
//! A request that has passed the guard ([`aesp_node_guard`]) reaches one of the [`services`], which authorises it, calls a component and
//! converts the answer. What they share is in [`aesp_node_service`], and the services for operators are in [`aesp_node_platform_api`].

pub mod services;
