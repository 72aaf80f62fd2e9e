mod preset;

use std::path::{Path, PathBuf};

use aesp_proto::v1::{
    ClaimCondition, ClaimGroup, GetSamlMetadataRequest, IdentityProvider, ListIdentityProvidersRequest,
    OnTakenName, PutIdentityProviderRequest, RemoveIdentityProviderRequest, SamlProvider,
    TestIdentityProviderRequest, TestIdentityProviderResponse,
};
use clap::{Args, Subcommand, ValueEnum};

use self::preset::Preset;
use super::{
    context::{Context, Global},
    failure::Failure,
    file,
    update::{readable, replace_list, replace_value},
};

const COLUMNS: &[&str] = &["name", "issuer", "client_id", "audiences", "on_taken_name"];

#[derive(Subcommand, Debug)]
pub(crate) enum Identity {
    /// Manage OpenID providers, OAuth authorisation servers and SAML identity providers.
    #[command(subcommand)]
    Provider(Provider),
}

#[derive(Subcommand, Debug)]
pub(crate) enum Provider {
    /// Add a provider whose users and programs can log in to the tenant, or change its settings. Omitted options stay unchanged.
    #[command(visible_alias = "set")]
    Add(Box<Add>),
    /// List the tenant's providers.
    List,
    /// Check a provider's metadata and whether it recognises this Host, or explain one of its tokens.
    ///
    /// With --token TOKEN|FILE|-, explains step by step how a provider's token is validated, without logging in. An API key or token of
    /// this Host is still used as your own credential.
    Test {
        /// The provider's name.
        name: String,
        /// Taken from the global `--token`.
        #[arg(skip)]
        token: Option<String>,
    },
    /// Print this Host's SAML metadata (XML) for the provider's administrators.
    Metadata {
        /// The provider's name.
        name: String,
    },
    /// Remove a provider, and log out everyone who logged in through it.
    #[command(visible_alias = "delete")]
    Remove {
        /// The provider's name.
        name: String,
    },
}

#[derive(Args, Debug)]
pub(crate) struct Add {
    /// The provider's name, also used in group names: 1 to 32 characters from a-z, 0-9 and '-'.
    name: String,
    /// Use the settings for a well-known provider; other options take precedence. docs/guides/identity.md has a recipe for each.
    #[arg(long, value_enum, conflicts_with = "saml_metadata")]
    preset: Option<Preset>,
    /// The issuer, exactly as in the provider's tokens. For SAML, the provider's entity id.
    #[arg(long, value_name = "URL|ID", required_unless_present = "preset")]
    issuer: Option<String>,
    /// This Host's client id at the provider. For SAML, an entity id of your choice.
    #[arg(long, value_name = "ID", required_unless_present = "preset")]
    client_id: Option<String>,
    /// A reference to the client secret: file:PATH, env:NAME, vault:MOUNT/PATH#FIELD or azkv:NAME.
    #[arg(long, value_name = "REFERENCE")]
    client_secret: Option<String>,
    /// An accepted audience of access tokens; may be repeated.
    #[arg(long = "audience")]
    audiences: Vec<String>,
    /// An accepted token signature algorithm, such as ES256; may be repeated.
    #[arg(long = "algorithm")]
    algorithms: Vec<String>,
    /// A scope to request at login in addition to openid; may be repeated.
    #[arg(long = "scope")]
    scopes: Vec<String>,
    /// Also query the provider's userinfo endpoint.
    #[arg(long)]
    userinfo: bool,
    /// Validate opaque tokens at the provider's introspection endpoint.
    #[arg(long)]
    introspect: bool,
    /// The allowed clock skew, in seconds.
    #[arg(long, value_name = "SECONDS")]
    leeway: Option<u32>,
    /// The maximum duration of a login, in seconds.
    #[arg(long, value_name = "SECONDS")]
    session: Option<u32>,
    /// What to do if a new user's name is already taken [default: refuse].
    #[arg(long, value_enum)]
    on_taken_name: Option<Taken>,
    /// A claim that permanently identifies the user, instead of sub; may be repeated. The first claim present is used.
    #[arg(long = "subject-claim", value_name = "CLAIM")]
    subject_claims: Vec<String>,
    /// A claim with the user's name; may be repeated. The first claim present is used.
    #[arg(long = "name-claim", value_name = "CLAIM")]
    name_claims: Vec<String>,
    /// The claim with the groups: a name, or a path such as realm_access.roles or /realm_access/roles.
    #[arg(long, value_name = "CLAIM")]
    groups_claim: Option<String>,
    /// An attribute for policies, and the claim that it comes from; may be repeated.
    #[arg(long = "attribute", value_name = "NAME=CLAIM", value_parser = pair)]
    attributes: Vec<(String, String)>,
    /// Admit only users whose claim has one of these values; may be repeated.
    #[arg(long = "require", value_name = "CLAIM[=VALUE,…]", value_parser = condition)]
    required: Vec<ClaimCondition>,
    /// Add users whose claims match to this group; may be repeated.
    #[arg(long = "group-if", value_name = "GROUP:CLAIM[=VALUE,…][;…]", value_parser = claim_group)]
    claim_groups: Vec<ClaimGroup>,
    /// The CA certificates for verifying the provider: a PEM file that exists on every node.
    #[arg(long, value_name = "FILE")]
    provider_ca: Option<PathBuf>,
    /// Allow TLS 1.2 as well as 1.3.
    #[arg(long)]
    tls12: bool,
    /// Use SAML 2.0 with this provider metadata: a URL, from which it is kept up to date, or a file.
    #[arg(long, value_name = "URL|FILE", value_parser = saml_metadata)]
    saml_metadata: Option<String>,
    /// This Host's SAML key and certificate (PEM), as file:PATH or vault:…; may be repeated. The first key signs.
    #[arg(long = "saml-key", value_name = "REFERENCE", requires = "saml_metadata")]
    saml_keys: Vec<String>,
    /// Also allow logins that start at the provider (IdP-initiated).
    #[arg(long, requires = "saml_metadata")]
    saml_idp_initiated: bool,
    /// Reject unencrypted assertions.
    #[arg(long, requires = "saml_keys")]
    saml_encrypted: bool,
    /// The attribute that permanently identifies a user, if the name id does not.
    #[arg(long, value_name = "ATTRIBUTE", requires = "saml_metadata")]
    saml_id_attribute: Option<String>,
    /// Give omitted options their defaults, also if the provider exists.
    #[arg(long)]
    replace: bool,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Taken {
    /// Refuse the login.
    Refuse,
    /// Name the user NAME.PROVIDER.
    Qualify,
    /// Treat both as one principal, if both come from providers or directories.
    Join,
}

fn pair(text: &str) -> Result<(String, String), String> {
    let (name, claim) = text.split_once('=').ok_or("write NAME=CLAIM, for example unit=/org/unit")?;
    Ok((name.to_owned(), claim.to_owned()))
}

/// Reads a file here: the nodes have it with the settings.
fn saml_metadata(text: &str) -> Result<String, String> {
    if text.starts_with("http://") || text.starts_with("https://") {
        return Ok(text.to_owned());
    }
    let bytes =
        std::fs::read(text).map_err(|error| format!("it is neither a URL nor a readable file: {error}"))?;
    file::decoded(&bytes).ok_or_else(|| "the file is not UTF-8".into())
}

/// Takes a token as people have it: by itself, in a file or from a pipe, also with the scheme of its header.
fn read_token(given: String) -> Result<String, Failure> {
    let text =
        if given == "-" || Path::new(&given).is_file() { file::text(Path::new(&given))? } else { given };
    let token = text.trim().trim_matches('"');
    match token.strip_prefix("Bearer ").unwrap_or(token).trim() {
        "" => Err(Failure::usage("the token is empty", "give a token of the provider, or leave --token out")),
        token => Ok(token.to_owned()),
    }
}

#[expect(clippy::unnecessary_wraps, reason = "what clap takes")]
fn condition(text: &str) -> Result<ClaimCondition, String> {
    let (claim, values) = text.split_once('=').unwrap_or((text, ""));
    let any_of = values.split(',').filter(|value| !value.is_empty()).map(str::to_owned).collect();
    Ok(ClaimCondition { claim: claim.to_owned(), any_of })
}

fn claim_group(text: &str) -> Result<ClaimGroup, String> {
    let (group, when) =
        text.split_once(':').ok_or("write GROUP:CLAIM=VALUE, for example admins:level=7,8")?;
    let when = when.split(';').map(condition).collect::<Result<_, _>>()?;
    Ok(ClaimGroup { group: group.to_owned(), when })
}

impl From<Taken> for OnTakenName {
    fn from(taken: Taken) -> Self {
        match taken {
            Taken::Refuse => Self::Refuse,
            Taken::Qualify => Self::Qualify,
            Taken::Join => Self::Join,
        }
    }
}

impl Add {
    /// Returns the provider with the settings that the options name.
    fn over(self, mut provider: IdentityProvider) -> Result<IdentityProvider, Failure> {
        if let Some(preset) = self.preset {
            preset.clear(&mut provider);
        }
        if let Some(given) = self.saml_metadata {
            let stored = provider.saml.unwrap_or_default();
            let mut saml = SamlProvider { metadata_url: String::new(), metadata: String::new(), ..stored };
            if given.starts_with("http") {
                saml.metadata_url = given;
            } else {
                saml.metadata = given;
            }
            replace_list(&mut saml.keys, self.saml_keys);
            replace_value(&mut saml.id_attribute, self.saml_id_attribute);
            saml.idp_initiated |= self.saml_idp_initiated;
            saml.encrypted |= self.saml_encrypted;
            provider.saml = Some(saml);
        }
        provider.name = self.name;
        replace_value(&mut provider.issuer, self.issuer);
        replace_value(&mut provider.client_id, self.client_id);
        replace_value(&mut provider.client_secret, self.client_secret);
        replace_value(&mut provider.session_seconds, self.session);
        replace_value(&mut provider.groups_claim, self.groups_claim);
        replace_value(&mut provider.ca, self.provider_ca.map(|path| path.display().to_string()));
        replace_list(&mut provider.audiences, self.audiences);
        replace_list(&mut provider.algorithms, self.algorithms);
        replace_list(&mut provider.scopes, self.scopes);
        replace_list(&mut provider.subject_claims, self.subject_claims);
        replace_list(&mut provider.name_claims, self.name_claims);
        replace_list(&mut provider.required, self.required);
        replace_list(&mut provider.claim_groups, self.claim_groups);
        provider.leeway_seconds = self.leeway.or(provider.leeway_seconds);
        provider.userinfo |= self.userinfo;
        provider.introspect |= self.introspect;
        provider.tls12 |= self.tls12;
        if let Some(taken) = self.on_taken_name {
            provider.set_on_taken_name(taken.into());
        }
        if !self.attributes.is_empty() {
            provider.attribute_claims = self.attributes.into_iter().collect();
        }
        if let Some(preset) = self.preset {
            preset.apply(&mut provider)?;
        }
        Ok(provider)
    }

    async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut providers = ctx.client()?.identity_providers();
        let mut stored = None;
        if !self.replace {
            let read = stored_provider(ctx, &self.name).await;
            stored = readable(ctx, read, "the settings of a provider")?;
        }
        if stored.is_some() {
            ctx.console
                .note("The provider exists, so omitted options stay unchanged; --replace resets them.")?;
        }
        let provider = self.over(stored.unwrap_or_default())?;
        let request = PutIdentityProviderRequest { tenant_id: ctx.tenant(), provider: Some(provider) };
        ctx.show("IdentityProvider", providers.put_identity_provider(request).await?)?;
        ctx.console.note("Try it: aesp identity provider test NAME")
    }
}

async fn stored_provider(ctx: &Context, name: &str) -> Result<Option<IdentityProvider>, Failure> {
    let mut providers = ctx.client()?.identity_providers();
    let request = ListIdentityProvidersRequest { tenant_id: ctx.tenant() };
    let all = providers.list_identity_providers(request).await?.into_inner().providers;
    Ok(all.into_iter().find(|provider| provider.name == name))
}

impl Identity {
    /// Gives `provider test` the value of `--token`, unless that is a credential for this Host.
    pub(crate) fn claim_token(&mut self, global: &mut Global) {
        if let Self::Provider(Provider::Test { token, .. }) = self {
            *token = global.take_foreign_token();
        }
    }

    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let Self::Provider(verb) = self;
        let tenant_id = ctx.tenant();
        let mut providers = ctx.client()?.identity_providers();
        match verb {
            Provider::Add(add) => add.run(ctx).await,
            Provider::List => {
                let request = ListIdentityProvidersRequest { tenant_id };
                let answer = providers.list_identity_providers(request).await?;
                ctx.show_list("ListIdentityProvidersResponse", answer, "providers", COLUMNS)
            }
            Provider::Test { name, token } => {
                let token = token.map(read_token).transpose()?.unwrap_or_default();
                let request = TestIdentityProviderRequest { tenant_id, name, token };
                let answer = providers.test_identity_provider(request).await?;
                let TestIdentityProviderResponse { problem, steps, .. } = answer.get_ref();
                let failed = steps.iter().find(|step| !step.passed);
                let problem = match failed {
                    Some(step) => format!("the token fails at the step {}", step.step),
                    None if steps.is_empty() => problem.clone(),
                    None => String::new(),
                };
                if steps.is_empty() {
                    ctx.show("TestIdentityProviderResponse", answer)?;
                } else {
                    ctx.show_list(
                        "TestIdentityProviderResponse",
                        answer,
                        "steps",
                        &["step", "passed", "detail"],
                    )?;
                }
                if problem.is_empty() {
                    return Ok(());
                }
                Err(Failure::local(
                    problem,
                    "fix it at the provider, or correct the settings: aesp identity provider add",
                ))
            }
            Provider::Metadata { name } => {
                let request = GetSamlMetadataRequest { tenant_id, provider: name };
                let answer = ctx.client()?.saml().get_saml_metadata(request).await?;
                ctx.console.line(&answer.into_inner().metadata)
            }
            Provider::Remove { name } => {
                let request = RemoveIdentityProviderRequest { tenant_id, name };
                let answer = providers.remove_identity_provider(request).await?;
                ctx.show("RemoveIdentityProviderResponse", answer)
            }
        }
    }
}
