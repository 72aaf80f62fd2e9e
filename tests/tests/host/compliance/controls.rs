//! Each check fails when its control is broken though its setting is in place, and its printed remedy makes the control work.

mod accounts;
mod approvals;
mod emergencies;
mod logins;
mod privileges;
mod remedy;
mod tools;
