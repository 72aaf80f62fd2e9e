//! Bounds the work for one operation.

/// The most that is written of an input schema, by an estimate. The catalogue takes 256 KiB.
const SCHEMA_BYTES: usize = 200 << 10;
/// The most values that are looked at.
const STEPS: usize = 500_000;

/// What one operation has spent.
#[derive(Debug, Default)]
pub(crate) struct Budget {
    bytes: usize,
    steps: usize,
}

impl Budget {
    /// Spends bytes of the input schema.
    pub(crate) fn write(&mut self, bytes: usize) -> Result<(), String> {
        self.bytes += bytes.min(SCHEMA_BYTES + 1);
        if self.is_full() {
            return Err(format!("the schema of its arguments is longer than {} KiB", SCHEMA_BYTES >> 10));
        }
        Ok(())
    }

    /// Spends steps.
    pub(crate) fn step(&mut self, steps: usize) -> Result<(), String> {
        self.steps += steps.min(STEPS + 1);
        if self.steps > STEPS {
            return Err(format!("reading it takes more than {STEPS} steps"));
        }
        Ok(())
    }

    /// Returns whether the schema has no room left.
    pub(crate) fn is_full(&self) -> bool {
        self.bytes > SCHEMA_BYTES
    }

    /// Returns the bytes and steps together.
    pub(crate) fn spent(&self) -> usize {
        self.bytes + self.steps
    }
}
