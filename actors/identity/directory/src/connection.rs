use std::{sync::Arc, time::Duration};

use aesp_outbound::{Cause, Endpoint, Failure, LateSecret, Material};
use ldap3::{
    Ldap, LdapConnAsync, LdapConnSettings, LdapError, LdapResult, Scope, SearchOptions, StdStream,
    asn1::StructureTag,
    controls::{Control, RawControl},
};
use tokio::time::{Instant, timeout};

use crate::{
    Refusal, Server, Settings, ber,
    budget::Budget,
    dialogue::Dialogue,
    entry::Entry,
    message::Request,
    verdict::{Verdict, verdict},
    wire,
};

/// A connection to one server of a directory, always within TLS. One on which anything went wrong is dropped.
pub(crate) struct Connection {
    line: Line,
    settings: Arc<Settings>,
    pub(crate) server: Server,
    /// When it answered last.
    pub(crate) answered: Instant,
}

enum Line {
    Own(Box<Dialogue<wire::Stream>>),
    /// With searches that stay open.
    Shared(Box<Ldap>),
}

/// What is looked for.
#[derive(Clone, Debug)]
pub(crate) struct Search<'a> {
    pub(crate) base: &'a str,
    pub(crate) scope: Scope,
    pub(crate) filter: Filter<'a>,
    pub(crate) attributes: &'a [String],
    /// The most entries that are of use; 0 for all.
    pub(crate) most: i32,
    pub(crate) controls: Vec<RawControl>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Filter<'a> {
    Text(&'a str),
    /// As it travels. Not for connections that the library drives.
    Encoded(&'a [u8]),
}

/// What was found.
#[derive(Debug, Default)]
pub(crate) struct Found {
    pub(crate) entries: Vec<Entry>,
    /// Whether there are more than the server has sent.
    pub(crate) is_cut: bool,
    controls: Vec<Control>,
}

impl Found {
    /// Returns the value of a control that came with the answer.
    pub(crate) fn control(&self, oid: &str) -> Option<&[u8]> {
        self.controls.iter().find(|control| control.1.ctype == oid)?.1.val.as_deref()
    }
}

/// Source: RFC 4511 §4.1.9.
const SUCCESS: u32 = 0;
const SIZE_LIMIT: u32 = 4;
const NO_SUCH_OBJECT: u32 = 32;
const BUSY: u32 = 51;
const UNAVAILABLE: u32 = 52;

/// What every entry matches.
pub(crate) const ANYTHING: &str = "(objectClass=*)";

impl Connection {
    /// Connects, as nobody yet.
    pub(crate) async fn open(settings: &Arc<Settings>, server: &Server) -> Result<Self, Failure> {
        let tls = tls(settings).map_err(|why| Failure::new(Cause::Refused, why))?;
        let stream =
            timeout(settings.timeout(), Box::pin(wire::connect(server, tls))).await.map_err(|_| slow())??;
        let line = Line::Own(Box::new(Dialogue::new(stream)));
        Ok(Self { line, settings: Arc::clone(settings), server: server.clone(), answered: Instant::now() })
    }

    /// Hands the connection to the library, and returns a handle for searches that stay open beside its own.
    #[expect(clippy::disallowed_methods, reason = "the task ends with the connection")]
    pub(crate) async fn share(self) -> Result<(Self, Ldap), Failure> {
        let Self { line: Line::Own(dialogue), settings, server, answered } = self else {
            return Err(shared());
        };
        let stream = wire::screened(dialogue.into_stream())?;
        let options = LdapConnSettings::new().set_std_stream(StdStream::Unix(stream));
        let (connection, ldap) = LdapConnAsync::with_settings(options, "ldapi:///").await.map_err(failure)?;
        // Ends with the last handle. Whoever waits for an answer hears of an end before.
        tokio::spawn(async move {
            if let Err(error) = connection.drive().await {
                tracing::debug!(%error, "a connection to a directory broke");
            }
        });
        Ok((Self { line: Line::Shared(Box::new(ldap.clone())), settings, server, answered }, ldap))
    }

    /// Becomes the Host's own account there.
    pub(crate) async fn log_in(&mut self, secret: &LateSecret) -> Result<(), Failure> {
        let settings = Arc::clone(&self.settings);
        let verdict = match &settings.bind {
            Some(name) => self.bind(name, secret.needed().await?.expose()).await?,
            // Over LDAPS, Active Directory has bound by the certificate already, and refuses EXTERNAL.
            None if settings.is_active_directory() && !self.server.starts_tls() => {
                return self.check_bound().await;
            }
            None => self.judge(Request::external_bind()).await?,
        };
        match verdict {
            Verdict::Right => Ok(()),
            Verdict::Wrong(refusal) => {
                Err(Failure::new(Cause::Refused, format!("it refuses the Host's own account: {refusal}")))
            }
            Verdict::None(why) => Err(Failure::new(Cause::Busy, why)),
        }
    }

    /// Makes sure that the connection may read: with a certificate that is mapped to no account it stays anonymous.
    async fn check_bound(&mut self) -> Result<(), Failure> {
        let base = self.settings.base.clone();
        let attributes = ["objectClass".to_owned()];
        let filter = Filter::Text(ANYTHING);
        let search = Search {
            base: &base,
            scope: Scope::Base,
            filter,
            attributes: &attributes,
            most: 1,
            controls: Vec::new(),
        };
        let why = match self.ask(&search).await {
            Ok(found) if !found.entries.is_empty() => return Ok(()),
            Ok(_) => "no entry".to_owned(),
            Err(failure) if failure.cause == Cause::Refused => failure.why,
            Err(failure) => return Err(failure),
        };
        Err(Failure::new(
            Cause::Refused,
            format!("base can't be read: map the client certificate to an account there; {why}"),
        ))
    }

    /// Asks whether a password is right. The connection is that account's afterwards, or nobody's.
    pub(crate) async fn bind(&mut self, name: &str, password: &str) -> Result<Verdict, Failure> {
        // INVARIANT: never sent without a password: that succeeds for anybody (RFC 4513 §5.1.2).
        if name.is_empty() || password.is_empty() {
            return Ok(Verdict::Wrong(Refusal::Malformed));
        }
        let bind = Request::simple_bind(name, password, &[ber::password_policy()]);
        self.judge(bind).await
    }

    async fn judge(&mut self, bind: Request) -> Result<Verdict, Failure> {
        let Line::Own(dialogue) = &mut self.line else { return Err(shared()) };
        let (_, result) = within(self.settings.timeout(), dialogue.ask(bind)).await?;
        self.answered = Instant::now();
        Ok(verdict(&result))
    }

    /// Looks for entries. References to other servers are not followed.
    pub(crate) async fn search(&mut self, search: &Search<'_>) -> Result<Found, Failure> {
        let mut found = self.ask(search).await?;
        let members = self.settings.member_attribute();
        if search.attributes.iter().any(|name| name.eq_ignore_ascii_case(members)) {
            Box::pin(self.add_ranges(search, &mut found.entries)).await?;
        }
        Ok(found)
    }

    /// Fetches the rest of the members of groups that came with the first ones only.
    async fn add_ranges(&mut self, search: &Search<'_>, entries: &mut [Entry]) -> Result<(), Failure> {
        let members = self.settings.member_attribute().to_owned();
        let mut room = Budget::for_page();
        for entry in entries {
            let mut next = entry.rest_from(&members);
            while let Some(from) = next {
                let attributes = [format!("{members};range={from}-*")];
                let mut controls = search.controls.clone();
                controls.retain(|control| control.ctype == ber::EXTENDED_DN);
                let base = plain(&entry.dn).to_owned();
                let base = base.as_str();
                let attributes = attributes.as_slice();
                let rest = Search {
                    base,
                    scope: Scope::Base,
                    filter: Filter::Text(ANYTHING),
                    attributes,
                    most: 1,
                    controls,
                };
                let Some(part) = self.ask(&rest).await?.entries.pop() else { break };
                room.take_range(&part)?;
                next = part.rest_from(&members).filter(|next| *next > from);
                entry.add_part(&members, part);
            }
        }
        Ok(())
    }

    /// Reads the root DSE, which every server shows without authentication.
    pub(crate) async fn greet(&mut self) -> Result<Entry, Failure> {
        let attributes = ["supportedControl", "defaultNamingContext"].map(str::to_owned);
        let search = Search {
            base: "",
            scope: Scope::Base,
            filter: Filter::Text(ANYTHING),
            attributes: &attributes,
            most: 1,
            controls: Vec::new(),
        };
        self.ask(&search).await?.entries.pop().ok_or_else(garbled)
    }

    async fn ask(&mut self, search: &Search<'_>) -> Result<Found, Failure> {
        let (found, result) = within(self.settings.timeout(), self.line.search(search)).await?;
        self.answered = Instant::now();
        match result.rc {
            SUCCESS => {}
            // There are more than are of use.
            SIZE_LIMIT if search.most > 0 => {}
            // What is not there has no entries.
            NO_SUCH_OBJECT => return Ok(Found::default()),
            BUSY | UNAVAILABLE => return Err(Failure::new(Cause::Busy, result.to_string())),
            _ => return Err(Failure::new(Cause::Refused, result.to_string())),
        }
        let entries = found.into_iter().map(Entry::read).collect::<Option<_>>();
        Ok(Found {
            entries: entries.ok_or_else(garbled)?,
            is_cut: result.rc == SIZE_LIMIT,
            controls: result.ctrls,
        })
    }

    pub(crate) fn is_closed(&mut self) -> bool {
        match &mut self.line {
            Line::Own(dialogue) => dialogue.is_closed(),
            Line::Shared(ldap) => ldap.is_closed(),
        }
    }
}

impl Line {
    async fn search(&mut self, search: &Search<'_>) -> Result<(Vec<StructureTag>, LdapResult), Failure> {
        match self {
            Self::Own(dialogue) => {
                let request = Request::search(search).ok_or_else(|| failure(LdapError::FilterParsing))?;
                dialogue.ask(request).await
            }
            Self::Shared(ldap) => {
                let Filter::Text(filter) = search.filter else { return Err(shared()) };
                ldap.with_search_options(SearchOptions::new().sizelimit(search.most));
                ldap.with_controls(search.controls.clone());
                let asked = Box::pin(ldap.streaming_search(
                    search.base,
                    search.scope,
                    filter,
                    search.attributes.to_vec(),
                ));
                let mut answer = Box::new(asked.await.map_err(failure)?);
                let mut found = Vec::new();
                let mut room = Budget::for_page();
                while let Some(part) = Box::pin(answer.next()).await.map_err(failure)? {
                    room.take(&part.0)?;
                    if !part.is_ref() && !part.is_intermediate() {
                        found.push(part.0);
                    }
                }
                Ok((found, Box::pin(answer.finish()).await))
            }
        }
    }
}

async fn within<T>(limit: Duration, asked: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    timeout(limit, asked).await.map_err(|_| slow())?
}

/// Returns a name without the ids that may come before it.
fn plain(dn: &str) -> &str {
    if dn.starts_with("<GUID=") { dn.rsplit(">;").next().unwrap_or(dn) } else { dn }
}

fn tls(settings: &Settings) -> Result<rustls::ClientConfig, String> {
    let files = Endpoint {
        certificate: settings.certificate.clone(),
        certificate_key: settings.certificate_key.clone(),
        tls12: settings.tls12,
        ..Endpoint::new("", "", settings.timeout())
    };
    Material::read(&files)?.trusting(settings.ca.clone().map(String::into_bytes)).client()
}

pub(crate) fn garbled() -> Failure {
    Failure::new(Cause::Garbled, "its answer can't be understood")
}

fn shared() -> Failure {
    Failure::new(Cause::Busy, "the connection has searches that stay open")
}

fn slow() -> Failure {
    Failure::new(Cause::Slow, "it did not answer in time")
}

/// Says what an error of the library means to an operator.
pub(crate) fn failure(error: LdapError) -> Failure {
    match error {
        LdapError::Timeout { .. } => slow(),
        LdapError::LdapResult { result } => Failure::new(Cause::Refused, result.to_string()),
        LdapError::FilterParsing => Failure::new(Cause::Refused, "the filter can't be read"),
        other => Failure::new(Cause::Unreachable, other.to_string()),
    }
}
