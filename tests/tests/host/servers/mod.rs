//! MCP servers as objects of a tenant.

mod definitions;
mod isolation;
