//! Each check fails when its control is broken though its setting is in place, and its printed remedy makes the control work.

mod accounts;
mod approvals;
mod emergencies;
mod logins;
mod masking;
mod platform;
mod privileges;
mod records;
mod remedy;
mod threats;
mod tools;
