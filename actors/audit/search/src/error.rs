use aesp_proto::ErrorCode;

/// Why events could not be found, counted or indexed.
#[derive(Clone, Debug, thiserror::Error)]
pub enum Error {
    /// A row of this segment is gone or is not what was written: rebuild the segment, then try again.
    #[error("segment {0} of the index is damaged")]
    Segment(u64),
    /// Ask for fewer sorts, or a shorter time.
    #[error("the statistics would have more than {0} lines")]
    TooManyGroups(usize),
    /// The log could not be read, or the cursor is none of this question.
    #[error(transparent)]
    Audit(#[from] aesp_audit::Error),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] aesp_storage::Error),
}

impl From<Error> for aesp_proto::Error {
    fn from(error: Error) -> Self {
        match error {
            Error::Audit(error) => error.into(),
            Error::Store(error) => error.into(),
            Error::Segment(_) => {
                let text = "the index of the audit log is being rebuilt";
                Self::new(ErrorCode::ServiceUnavailable, text)
                    .retry_after(std::time::Duration::from_millis(500))
                    .because(error)
            }
            Error::TooManyGroups(_) => {
                Self::invalid(error.to_string()).remedy("group by fewer fields, or choose a shorter period")
            }
        }
    }
}
