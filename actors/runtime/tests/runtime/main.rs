//! Runtime connections on one node and across a cluster.
#![cfg(test)]

mod cluster;
mod connections;
mod harness;
mod instances;
mod mesh;
