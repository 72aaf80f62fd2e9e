//! MCP servers as objects of a tenant.

mod bridges;
mod commands;
mod definitions;
mod files;
mod isolation;
mod life_cycle;
mod network;
mod rest_apis;
mod unchanged;
mod upgrades;
