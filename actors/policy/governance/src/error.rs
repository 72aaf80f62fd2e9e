use aesp_proto::{ApprovalId, ErrorCode, OverrideId};

use crate::Status;

/// Why something about approvals can't be done.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Have it approved first: nobody has, or not exactly this, or it was used or is too old.
    #[error("an approval is required")]
    NotApproved,
    /// Have its security tests run first: the workflow wants them passed, for exactly this contract.
    #[error("the security tests of {0} have not passed")]
    Untested(String),
    /// Ask again: this request has ended.
    #[error("the request is {} already", .0.as_str())]
    Settled(Status),
    /// Have somebody else decide.
    #[error("you can't approve or review your own request")]
    OwnRequest,
    /// Confirm it on its page.
    #[error("this call is made for you, so you can release it only on its page")]
    OwnCall,
    /// Have somebody decide whom the workflow names.
    #[error("this stage of the request is decided by others")]
    NotApprover,
    /// Wait for the others.
    #[error("you or your delegator already decided in this stage")]
    Heard,
    /// There is no such request or workflow.
    #[error("there is no such {0}")]
    Unknown(&'static str),
    /// Choose another name, or change the one that there is.
    #[error("a workflow {0:?} exists already")]
    Exists(String),
    /// Read it again, and change what is there now.
    #[error("the workflow is at version {0}")]
    OtherVersion(u32),
    /// Have some decided or withdrawn first.
    #[error("{0} requests are open, which is the most that there may be")]
    TooMany(usize),
    /// Begin another: this override has ended.
    #[error("the override has ended")]
    Over,
    /// Have the last one reviewed first.
    #[error("your override {0} is not reviewed")]
    Unreviewed(OverrideId),
    /// Leave it: there is nothing to ask for.
    #[error("the account has it already, with no expiry")]
    HasIt,
    /// Reject the request, and have it asked for again: since it was made, something about the tool or role has changed.
    #[error("the required approvers or the subject changed after the request was made")]
    Outdated,
    /// Begin another: nothing is decided in this review any more.
    #[error("the review is over")]
    ReviewOver,
    /// Have a reviewer decide.
    #[error("this review is decided by others")]
    NotReviewer,
    /// Leave it, or change the access itself.
    #[error("that was decided already")]
    Decided,
    /// Have another reviewer confirm it.
    #[error("you can't confirm your own access")]
    OwnAccess,
    /// Decide in another way: by this link it can't be done.
    #[error("{0}")]
    Link(&'static str),
    /// Correct the request.
    #[error("{0}")]
    Invalid(String),
    /// What is to be approved can't be read.
    #[error(transparent)]
    Catalog(#[from] aesp_catalog::Error),
    /// A role can't be read, given or taken.
    #[error(transparent)]
    Policy(#[from] aesp_policy::Error),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] aesp_storage::Error),
}

impl Error {
    /// Returns the stable code.
    #[must_use]
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::NotApproved => ErrorCode::ApprovalRequired,
            Self::Untested(_)
            | Self::Settled(_)
            | Self::Heard
            | Self::Exists(_)
            | Self::OtherVersion(_)
            | Self::Over
            | Self::HasIt
            | Self::Outdated
            | Self::ReviewOver
            | Self::Decided
            | Self::Unreviewed(_) => ErrorCode::StateConflict,
            Self::OwnRequest | Self::OwnCall | Self::NotApprover | Self::NotReviewer | Self::OwnAccess => {
                ErrorCode::AuthorizationDenied
            }
            Self::Unknown(_) => ErrorCode::NotFound,
            Self::Link(_) => ErrorCode::InvalidCredentials,
            Self::TooMany(_) => ErrorCode::QuotaExceeded,
            Self::Invalid(_) => ErrorCode::InvalidRequest,
            Self::Catalog(error) => error.code(),
            Self::Policy(error) => error.code(),
            Self::Store(error) => error.code(),
        }
    }

    /// Converts the refusal of a decision on the request `id`, whose remedy can then name that.
    #[must_use]
    pub fn of_request(self, id: ApprovalId) -> aesp_proto::Error {
        let remedy = match self {
            Self::NotApprover => format!("see who may decide, and when others may: aesp approval show {id}"),
            Self::Outdated => format!("reject it, and have it requested again: aesp approval reject {id}"),
            _ => return self.into(),
        };
        aesp_proto::Error::from(self).remedy(remedy)
    }

    /// Returns whether the same request may succeed later, unchanged.
    #[must_use]
    pub fn is_retryable(&self) -> bool {
        match self {
            Self::Catalog(error) => error.is_retryable(),
            Self::Policy(error) => error.is_retryable(),
            Self::Store(error) => error.is_retryable(),
            _ => false,
        }
    }
}

impl From<Error> for aesp_proto::Error {
    fn from(error: Error) -> Self {
        let command;
        let step = match error {
            Error::Catalog(error) => return error.into(),
            Error::Policy(error) => return error.into(),
            Error::Store(error) => return error.into(),
            Error::NotApproved => "repeat the same request once it is approved",
            Error::Untested(ref contract) => {
                command = format!("run them: aesp tool check {contract} --sandbox-key KEY");
                command.as_str()
            }
            Error::Settled(Status::Approved | Status::Used | Status::Rejected) => {
                "nothing is left to decide; list the open requests: aesp approval list"
            }
            Error::OwnCall => "open the link that your agent got, or ask another approver to decide",
            Error::Settled(_) => "request the approval again",
            Error::OwnRequest => "ask another approver to decide",
            Error::NotApprover => "ask somebody whom the request names as an approver",
            Error::Heard => "wait for the other approvers",
            Error::Unknown(_) => "list what there is: aesp approval list, aesp approval workflow list",
            Error::Exists(_) => "choose another name, or update it",
            Error::OtherVersion(_) => "read the workflow again, and change what it says now",
            Error::TooMany(_) => {
                "have some of them decided, or reject your own; list them: aesp approval list"
            }
            Error::HasIt => "aesp whoami shows what you have",
            Error::Outdated => "reject it, and have it requested again",
            Error::ReviewOver => "begin another; list the reviews: aesp access review list",
            Error::NotReviewer => "ask one of its reviewers: aesp access review list",
            Error::Decided => "to give a revoked role again: aesp role assign ROLE --to ACCOUNT",
            Error::OwnAccess => "have another reviewer confirm it",
            Error::Link(_) => "decide by the command line: aesp approval list",
            Error::Over => "aesp override list shows what is in force",
            Error::Unreviewed(id) => {
                command = format!(
                    "end it, and have another user close its review: aesp override review {id} --findings TEXT"
                );
                command.as_str()
            }
            Error::Invalid(_) => "docs/guides/governance.md describes workflows and requests",
        };
        Self::new(error.code(), error.to_string()).remedy(step)
    }
}

impl Status {
    /// Returns the name in one word.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Pending => "pending",
            Self::Approved => "approved",
            Self::Rejected => "rejected",
            Self::Withdrawn => "withdrawn",
            Self::Used => "used",
            Self::Expired => "expired",
        }
    }
}
