//! Reads proxy settings from the standard environment variables.

use hyper_util::client::proxy::matcher::Matcher;
use reqwest::{NoProxy, Proxy, Url};

/// Never reached through a proxy: this machine, and the clouds' services that give it credentials.
const DIRECT: &str = "localhost,127.0.0.0/8,::1,169.254.0.0/16,fd00:ec2::/64,metadata.google.internal";

/// Returns the proxies of `HTTPS_PROXY` and `HTTP_PROXY`, each without the hosts of `NO_PROXY`. Lower-case names count too.
pub(crate) fn proxies(variable: impl Fn(&str) -> Option<String>) -> Result<Vec<Proxy>, String> {
    let read = |name: &str| setting(&variable, name);
    let Some(direct) = direct_hosts(&read("NO_PROXY").unwrap_or_default()) else { return Ok(Vec::new()) };
    let mut proxies = Vec::new();
    for (name, encrypted) in [("HTTPS_PROXY", true), ("HTTP_PROXY", false)] {
        let Some(text) = read(name) else { continue };
        let address = address(&text).ok_or_else(|| invalid(name))?;
        let proxy = if encrypted { Proxy::https(address) } else { Proxy::http(address) };
        proxies.push(proxy.map_err(|_| invalid(name))?.no_proxy(NoProxy::from_string(&direct)));
    }
    Ok(proxies)
}

/// Returns the proxy that the environment names for a URL, with its user and password.
///
/// # Errors
/// Which variable can't be used.
pub fn proxy_for(url: &Url) -> Result<Option<Url>, String> {
    choose(url, &|name: &str| std::env::var(name).ok())
}

fn choose(url: &Url, variable: &impl Fn(&str) -> Option<String>) -> Result<Option<Url>, String> {
    let name = if url.scheme() == "https" { "HTTPS_PROXY" } else { "HTTP_PROXY" };
    let Some(text) = setting(variable, name) else { return Ok(None) };
    let Some(direct) = direct_hosts(&setting(variable, "NO_PROXY").unwrap_or_default()) else {
        return Ok(None);
    };
    let proxy = address(&text).ok_or_else(|| invalid(name))?;
    let matcher = Matcher::builder().all(proxy.origin().ascii_serialization()).no(direct);
    let matcher = matcher.build_strict().map_err(|_| invalid(name))?;
    let origin = url.origin().ascii_serialization().parse().map_err(|_| "the URL's host is not valid")?;
    Ok(matcher.intercept(&origin).is_some().then_some(proxy))
}

fn setting(variable: &impl Fn(&str) -> Option<String>, name: &str) -> Option<String> {
    let values = [variable(name), variable(&name.to_lowercase())].into_iter().flatten();
    values.map(|value| value.trim().to_owned()).find(|value| !value.is_empty())
}

/// The value is not repeated: it may hold a password.
fn invalid(name: &str) -> String {
    format!("{name} must be an address such as http://proxy.example:3128")
}

fn address(text: &str) -> Option<Url> {
    let address = if text.contains("://") { Url::parse(text) } else { Url::parse(&format!("http://{text}")) };
    address.ok().filter(|address| matches!(address.scheme(), "http" | "https"))
}

/// Rewrites `NO_PROXY` in the one form that the library reads; nothing if it excludes every host. An entry's port is dropped.
fn direct_hosts(no_proxy: &str) -> Option<String> {
    let mut hosts = vec![DIRECT];
    for entry in no_proxy.split([',', ';', ' ', '\t']).filter(|entry| !entry.is_empty()) {
        if entry == "*" {
            return None;
        }
        let host = match (entry.strip_prefix('['), entry.split_once(':')) {
            (Some(bracketed), _) => bracketed.split(']').next().unwrap_or(bracketed),
            (None, Some((host, port))) if port.parse::<u16>().is_ok() => host,
            _ => entry,
        };
        hosts.push(host.trim_start_matches('*'));
    }
    Some(hosts.join(","))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn count(variables: &[(&str, &str)]) -> Result<usize, String> {
        let variable =
            |name: &str| variables.iter().find(|(key, _)| *key == name).map(|(_, value)| (*value).into());
        proxies(variable).map(|proxies| proxies.len())
    }

    #[test]
    fn proxies_are_read_as_people_write_them() {
        assert_eq!(count(&[]), Ok(0));
        assert_eq!(count(&[("HTTPS_PROXY", ""), ("https_proxy", "proxy.example:3128")]), Ok(1));
        assert_eq!(
            count(&[("HTTPS_PROXY", "http://a:b@proxy.example"), ("HTTP_PROXY", "10.0.0.1:80")]),
            Ok(2)
        );
        assert_eq!(count(&[("HTTPS_PROXY", "proxy.example"), ("no_proxy", "a.example, *")]), Ok(0));
        let refused = count(&[("HTTPS_PROXY", "socks5://ann:canary@proxy.example")]).unwrap_err();
        assert!(refused.starts_with("HTTPS_PROXY must be") && !refused.contains("canary"), "{refused}");
    }

    #[test]
    fn a_url_has_a_proxy_unless_it_is_excepted() {
        let variable = |name: &str| match name {
            "https_proxy" => Some("proxy.example:3128".to_owned()),
            "NO_PROXY" => Some("*.corp.example".to_owned()),
            _ => None,
        };
        let is_proxied = |url: &str| choose(&Url::parse(url).unwrap(), &variable).unwrap().is_some();
        assert!(is_proxied("https://tools.example/mcp"));
        for direct in
            ["http://tools.example", "https://wiki.corp.example", "https://localhost", "https://[::1]"]
        {
            assert!(!is_proxied(direct), "{direct}");
        }
    }

    #[test]
    fn exceptions_are_read_as_people_write_them() {
        let hosts =
            direct_hosts("*.corp.example vault.example:8200,,10.0.0.0/8;[fd12::1]:443, fd12::2").unwrap();
        assert_eq!(hosts, format!("{DIRECT},.corp.example,vault.example,10.0.0.0/8,fd12::1,fd12::2"));
    }
}
