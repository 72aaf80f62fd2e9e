/// The endpoint's host names and allowed web origins. Checking them prevents DNS rebinding.
#[derive(Clone, Debug, Default)]
pub struct Threshold {
    hosts: Vec<String>,
    origins: Vec<String>,
}

/// A request that came under a foreign name, or from a foreign page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ForeignRequest {
    /// The endpoint has no such name.
    Host,
    /// No such page may use it.
    Origin,
}

const LOOPBACK: [&str; 3] = ["localhost", "127.0.0.1", "[::1]"];

impl Threshold {
    /// Takes the names, without ports, and the origins of web pages, as `https://HOST[:PORT]`. Pages of the endpoint's own names are let in.
    #[must_use]
    pub fn new(hosts: &[String], origins: &[String]) -> Self {
        let lower = |all: &[String]| all.iter().map(|one| one.to_ascii_lowercase()).collect();
        Self { hosts: lower(hosts), origins: lower(origins) }
    }

    /// Checks what a request says of where it went and where it is from. Programs that are no browsers say nothing of an origin.
    ///
    /// # Errors
    /// What is foreign of it.
    pub fn admit(&self, host: Option<&str>, origin: Option<&str>) -> Result<(), ForeignRequest> {
        if !host.is_some_and(|host| self.is_own(host)) {
            return Err(ForeignRequest::Host);
        }
        match origin {
            Some(origin) if !self.may_knock(origin) => Err(ForeignRequest::Origin),
            _ => Ok(()),
        }
    }

    fn is_own(&self, authority: &str) -> bool {
        let name = without_port(authority).to_ascii_lowercase();
        self.hosts.contains(&name)
    }

    fn may_knock(&self, origin: &str) -> bool {
        let origin = origin.to_ascii_lowercase();
        if self.origins.contains(&origin) {
            return true;
        }
        match origin.split_once("://") {
            Some(("https", authority)) => self.is_own(authority),
            // Nobody between can have written a page of this machine.
            Some(("http", authority)) => {
                LOOPBACK.contains(&without_port(authority)) && self.is_own(authority)
            }
            _ => false,
        }
    }
}

/// Returns the host of `HOST[:PORT]`; one that is no such thing stays as it is, and is nobody's name.
fn without_port(authority: &str) -> &str {
    match authority.rsplit_once(':') {
        Some((host, port))
            if port.bytes().all(|byte| byte.is_ascii_digit())
                && (host.ends_with(']') || !host.contains(':')) =>
        {
            host
        }
        _ => authority,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_own_names_and_known_pages_pass() {
        let own = ["localhost", "[::1]", "Host.Example"].map(str::to_owned);
        let threshold = Threshold::new(&own, &["https://app.example:444".into()]);
        let admit = |host, origin| threshold.admit(Some(host), origin);
        for host in ["localhost", "localhost:8443", "[::1]:8443", "host.example", "HOST.example:1"] {
            assert_eq!(admit(host, None), Ok(()), "{host}");
        }
        for host in [
            "",
            "evil.example",
            "localhost.evil.example",
            "localhost:8443:1",
            "::1",
            "localhost@evil",
            "localhost:x",
        ] {
            assert_eq!(admit(host, None), Err(ForeignRequest::Host), "{host}");
        }
        assert_eq!(threshold.admit(None, None), Err(ForeignRequest::Host));
        for origin in ["https://host.example", "http://localhost:3000", "https://app.example:444"] {
            assert_eq!(admit("localhost", Some(origin)), Ok(()), "{origin}");
        }
        for origin in [
            "null",
            "",
            "http://host.example",
            "https://app.example",
            "https://evil.example",
            "file://localhost",
        ] {
            assert_eq!(admit("localhost", Some(origin)), Err(ForeignRequest::Origin), "{origin}");
        }
    }
}
