//! The tenant's list of destinations that are never flagged.

use std::{collections::BTreeSet, net::IpAddr};

use aesp_destination::{Destination, Kind};
use ipnet::IpNet;

use super::{link::Link, path::Path, platform, providers, target::Target};

/// Domains at which outsiders can receive data too.
const SHARED_SITES: &str = "\
    airtable.com amazonaws.com appspot.com atlassian.net azurewebsites.net cloudfront.net discord.com docs.google.com \
    drive.google.com dropbox.com force.com forms.gle github.io githubusercontent.com gitlab.io google.com googleapis.com \
    herokuapp.com hooks.slack.com microsoft.com netlify.app notion.site notion.so office.com pages.dev salesforce.com \
    script.google.com sharepoint.com sites.google.com slack.com typeform.com vercel.app windows.net workers.dev zapier.com \
    zendesk.com";

/// The setting `threat.known_destinations`, read.
#[derive(Debug, Default)]
pub(crate) struct Known {
    addresses: BTreeSet<Destination>,
    /// The hosts of URLs without a path, with their ports if they have any. Unlike a domain, they cover no subdomain and no mail address.
    sites: BTreeSet<String>,
    /// URLs with a path and without a query. Each covers any query, and the paths below it.
    pages: Vec<String>,
    /// Of channels, users, spaces and repositories. `owner/*` stands for all of an owner's repositories.
    names: BTreeSet<String>,
    folders: Vec<Path>,
    networks: Vec<IpNet>,
}

impl Known {
    /// Reads a JSON array, or a list with commas or lines between its entries.
    pub(crate) fn read(text: &str) -> Result<Self, String> {
        let text = text.trim_start_matches('\u{feff}');
        let listed = serde_json::from_str::<Vec<String>>(text)
            .unwrap_or_else(|_| text.split([',', ';', '\n']).map(str::to_owned).collect());
        let mut known = Self::default();
        for (at, entry) in
            listed.iter().map(|entry| entry.trim()).filter(|entry| !entry.is_empty()).enumerate()
        {
            if !known.add(entry) {
                return Err(format!(
                    "must list domains, addresses, URLs (http://localhost:3000), accounts, phone numbers, #channels, @users, repositories \
                     (acme/shop, acme/*), projects (project:WEB) or folders (/srv/shop) with commas between them; \
                     entry {} is none",
                    at + 1
                ));
            }
        }
        Ok(known)
    }

    /// Returns the listed domains at which anybody can have a mail address.
    pub(crate) fn mail_providers(&self) -> impl Iterator<Item = &str> {
        let hosts = self.addresses.iter().filter(|one| one.kind == Kind::Host);
        hosts.map(|host| host.value.as_str()).filter(|domain| providers::has(domain))
    }

    /// Returns the listed domains at which anybody can have a form, a hook or a site.
    pub(crate) fn shared_sites(&self) -> impl Iterator<Item = &str> {
        let hosts = self.addresses.iter().filter(|one| one.kind == Kind::Host);
        hosts
            .map(|host| host.value.as_str())
            .filter(|domain| SHARED_SITES.split(' ').any(|site| site == *domain))
    }

    /// Returns whether the entry is valid.
    fn add(&mut self, entry: &str) -> bool {
        if entry.starts_with(['/', '~']) || entry.get(1..3).is_some_and(|rest| rest == ":\\" || rest == ":/")
        {
            let folder = entry.trim_end_matches('*');
            self.folders.push(Path::new(folder));
            return !folder.contains('*');
        }
        if let Ok(network) = entry.parse() {
            self.networks.push(network);
            return true;
        }
        let address = Destination::parse(entry.trim_start_matches(['*', '.', '@']));
        let is_site = |one: &&Destination| match one.kind {
            Kind::Host => entry.contains("://") || entry.to_ascii_lowercase().starts_with("www."),
            kind => kind == Kind::Url && authority(one) == one.value,
        };
        if let Some(site) = address.as_ref().filter(is_site) {
            self.sites.insert(site.value.clone());
            if let Some(port) =
                site.value.strip_prefix("localhost").filter(|rest| rest.is_empty() || rest.starts_with(':'))
            {
                self.sites.insert(["127.0.0.1", port].concat());
            }
            return true;
        }
        if let Some(url) = address.as_ref().filter(|one| one.kind == Kind::Url && !one.value.contains('?')) {
            self.add_page(Link::new(url.clone(), entry));
            return true;
        }
        let is_repository =
            address.is_none() && entry.split('/').filter(|part| !part.is_empty()).count() == 2;
        let marked =
            ["#", "@", "project:", "space:", "bucket:"].iter().find_map(|mark| entry.strip_prefix(mark));
        let name = marked.or(is_repository.then_some(entry));
        let name = name.filter(|name| !name.is_empty() && !name.trim_end_matches("/*").contains([' ', '*']));
        let is_valid = address.is_some() || name.is_some();
        self.addresses.extend(address);
        self.names.extend(name.map(str::to_lowercase));
        is_valid
    }

    /// The front page of a repository or an owner at a public forge stands for that name.
    fn add_page(&mut self, link: Link) {
        let page = link.page().trim_end_matches(['/', '*']);
        let path = page.split_once('/').map_or("", |(_, path)| path).trim_end_matches(".git");
        match platform::name(&link).filter(|name| name.trim_end_matches("/*") == path) {
            Some(_) if path.contains('/') => _ = self.names.insert(path.to_owned()),
            Some(_) => _ = self.names.insert([path, "/*"].concat()),
            None => self.pages.push(page.to_owned()),
        }
    }

    /// Returns whether a file has an entry of its own.
    pub(crate) fn has_file(&self, file: &Destination) -> bool {
        self.folders.contains(&Path::new(&file.value))
    }

    /// Returns whether a destination is listed: itself, or a domain, owner or folder above it. A guarded file needs an entry of its own.
    pub(crate) fn has(&self, destination: &Destination) -> bool {
        match destination.kind {
            Kind::File => {
                let path = Path::new(&destination.value);
                self.folders.iter().any(|folder| path.is_covered_by(folder))
            }
            Kind::Channel | Kind::User | Kind::Space | Kind::Repository => {
                let Target::Name { name, .. } = Target::named(destination.kind, &destination.value) else {
                    return false;
                };
                let all = name.as_str().split_once('/').map(|(owner, _)| [owner, "/*"].concat());
                self.names.contains(name.as_str()) || all.is_some_and(|all| self.names.contains(&all))
            }
            Kind::Url | Kind::Host if destination.host().is_some_and(|host| self.sites.contains(host)) => {
                true
            }
            Kind::Url if self.sites.contains(authority(destination)) => true,
            Kind::Url if self.pages.iter().any(|page| is_below(page, destination)) => true,
            Kind::Url | Kind::Host if self.networks.iter().any(|network| is_in(network, destination)) => true,
            _ if self.addresses.is_empty() => false,
            Kind::Phone => self.addresses.iter().any(|listed| listed.is_same_number(destination)),
            _ => {
                let is_listed = |domain: &str| {
                    self.addresses.contains(&Destination { kind: Kind::Host, value: domain.into() })
                };
                self.addresses.contains(destination) || destination.domains().any(is_listed)
            }
        }
    }
}

fn is_below(page: &str, url: &Destination) -> bool {
    let rest = url.value.strip_prefix(page);
    rest.is_some_and(|rest| (rest.is_empty() || rest.starts_with(['/', '?'])) && !rest.contains("/.."))
}

fn is_in(network: &IpNet, destination: &Destination) -> bool {
    destination
        .host()
        .and_then(|host| host.parse::<IpAddr>().ok())
        .is_some_and(|address| network.contains(&address))
}

/// Returns a URL's host and port.
fn authority(url: &Destination) -> &str {
    url.value.split(['/', '?', '#']).next().unwrap_or_default()
}
