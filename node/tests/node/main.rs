//! A node's services called directly, on a store that fails as a test says; its jobs; and the binary's command line.
#![cfg(test)]

mod command_line;
mod documented;
mod forwarding;
mod jobs;
mod postgres;
mod reload;
mod services;
mod world;
