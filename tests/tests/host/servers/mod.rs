//! MCP servers as objects of a tenant.

mod commands;
mod definitions;
mod isolation;
mod upgrades;
