//! [`Register`] creates a Prometheus metric and registers it in one step, so a component declares each metric in one statement.

mod register;

pub use register::Register;
