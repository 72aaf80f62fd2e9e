//! The process's log output.

use std::{
    io::{self, Write},
    panic,
};

use aesp_node_config::{Log, LogFormat};
use tracing_subscriber::{EnvFilter, fmt, layer::SubscriberExt, util::SubscriberInitExt};

/// Sends the process's log to standard error, a JSON object a line or text, and panics with it.
pub fn start(log: &Log) {
    let registry = tracing_subscriber::registry().with(filter(&log.level));
    let started = match log.format {
        LogFormat::Json => {
            let layer = fmt::layer()
                .json()
                .flatten_event(true)
                .with_span_list(false)
                .with_writer(|| Escaped(io::stderr()));
            registry.with(layer).try_init()
        }
        LogFormat::Text => {
            registry.with(fmt::layer().with_ansi(false).with_writer(|| Escaped(io::stderr()))).try_init()
        }
    };
    if started.is_ok() {
        panic::set_hook(Box::new(|panic| {
            let location = panic.location().map(ToString::to_string).unwrap_or_default();
            let message = panic.payload_as_str().unwrap_or("no message");
            tracing::error!(location, message, "panicked");
        }));
    }
}

fn filter(level: &str) -> EnvFilter {
    // Validated with the configuration; a filter that is wrong nevertheless must not silence the node.
    let filter = EnvFilter::try_new(level).unwrap_or_else(|_| EnvFilter::new("info"));
    // At `debug`, PostgreSQL's driver logs each statement's parameters, which are the store's rows.
    filter.add_directive("tokio_postgres::query=off".parse().expect("it is a valid directive"))
}

/// Escapes the control characters of a record, which arrives in one write. Others' text can't forge a line or steer a terminal.
struct Escaped<W>(W);

impl<W: Write> Write for Escaped<W> {
    fn write(&mut self, record: &[u8]) -> io::Result<usize> {
        let mut line = aesp_proto::printable_line(String::from_utf8_lossy(record).trim_end_matches('\n'));
        line.push('\n');
        self.0.write_all(line.as_bytes()).map(|()| record.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parameters_of_statements_are_never_logged() {
        tracing::subscriber::with_default(tracing_subscriber::registry().with(filter("trace")), || {
            assert!(tracing::enabled!(target: "tokio_postgres::connection", tracing::Level::DEBUG));
            assert!(!tracing::enabled!(target: "tokio_postgres::query", tracing::Level::DEBUG));
        });
    }

    #[test]
    fn a_record_is_one_line_without_control_characters() {
        let mut out = Escaped(Vec::new());
        out.write_all(b"said=\x1b[31mred\nERROR forged\n").unwrap();
        assert_eq!(out.0, b"said=\\u001b[31mred\\nERROR forged\n");
    }
}
