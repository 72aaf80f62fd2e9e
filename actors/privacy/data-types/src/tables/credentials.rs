//! Credentials. In examples `{a20}` stands for 20 random letters and digits, `{h…}` for hex, `{d…}` for digits, `{l…}` for small letters
//! and digits, and `{B…}` for base32, so that this file has nothing for a secret scanner to find.
//! Vendors' formats were checked against the rules of Gitleaks, TruffleHog and Kingfisher, and some against the vendor's documentation.

use aesp_values::{headers, passphrases, passwords, plausible, validation};

use super::{CERTAIN, SECRET};
use crate::rule::{Row, row};

const LIKELY: f32 = 0.92;

/// A credential whose prefix and length leave no doubt.
const fn sure(
    name: &'static str,
    description: &'static str,
    prefixes: &'static str,
    pattern: &'static str,
) -> Row {
    row(name, description, SECRET).at(prefixes).alone(CERTAIN, pattern)
}

/// A credential that other text resembles now and then, or that is often meant to be passed on.
const fn likely(
    name: &'static str,
    description: &'static str,
    prefixes: &'static str,
    pattern: &'static str,
) -> Row {
    row(name, description, SECRET).at(prefixes).alone(LIKELY, pattern).check(plausible::has_digit)
}

/// A credential that only its key distinguishes from other random text.
const fn keyed(
    name: &'static str,
    description: &'static str,
    fields: &'static str,
    shape: &'static str,
) -> Row {
    row(name, description, SECRET).fields(fields).shape(shape).check(plausible::secret)
}

const PASSWORD: Row = row("PASSWORD", "a password in the open", SECRET);
const GENERIC: Row = row("SECRET", "a secret", SECRET);

#[rustfmt::skip]
pub(super) static ROWS: &[Row] = &[
    sure("PRIVATE_KEY", "a private key", "-----BEGIN ", "-----BEGIN [A-Z0-9 ]{0,20}PRIVATE KEY(?: BLOCK)?-----")
        .examples(&["«-----BEGIN {}PRIVATE KEY-----\n{a64}\n{a20}==\n-----END PRIVATE KEY-----»\n", "-----BEGIN {}PRIVATE KEY-----\n<key>\n-----END PRIVATE KEY-----"]),
    sure("PRIVATE_KEY", "", "-----END ", "-----END [A-Z0-9 ]{0,20}PRIVATE KEY(?: BLOCK)?-----")
        .examples(&["tail:\n«{a64}\n{a64}\n{a20}==\n-----END RSA PRIVATE KEY-----»\n", "It ends with -----END PRIVATE KEY-----"]),
    // The label of a PEM block in base64, at each of the three alignments.
    sure("PRIVATE_KEY", "", "UFJJVkFURSBLRVk|BSSVZBVEUgS0VZ|QUklWQVRFIEtFW",
        "UFJJVkFURSBLRVk(?:tL|gQkxPQ0stL)|BSSVZBVEUgS0VZ(?:LS|IEJMT0NLLS)|QUklWQVRFIEtFW(?:S0t|SBCTE9DSy0t)")
        .examples(&["data: «LS0tLS1CRUdJTiBQUk{}lWQVRFIEtFWS0tLS0tC{a90}=»\nname: a", "LS0tLS1CRUdJTiBQUk{}lWQVRFIEtFWS0tLS0tCg=="]),
    // The beginning of an RSA key in PKCS #8 and in PKCS #1. A diff may lack the labels.
    sure("PRIVATE_KEY", "", "IBADANBgkqhkiG9w0BAQEFAAS|IBAAKCA|IBAAKBg", "IBADANBgkqhkiG9w0BAQEFAAS|IBAAK(?:CA|Bg)")
        .examples(&["«MIIEvQIBADANBgkqhkiG9w0BAQEFAAS{a33}\n{a64}»\n", "«MIIEpAIBAAKCA{a51}\n{a64}»\n", "MIIEpAIBAAKCAQEA..."]),
    sure("AWS_ACCESS_KEY", "an AWS access key", "AKIA|ASIA", "A[KS]IA[0-9A-Z]{16}").examples(&["«AKIA{B16}»", "AKIA{B9}EXAMPLE", "?X-Amz-Credential=AKIA{B16}"]),
    keyed("AWS_SECRET_KEY", "an AWS secret key", "secret access key|aws secret key", "^[A-Za-z0-9/+]{40}").examples(&["aws_secret_access_key = «{a40}»", "{a40}"]),
    sure("GITHUB_TOKEN", "a GitHub token", "ghp_|gho_|ghu_|ghs_|ghr_|github_pat_", "(?:gh[pousr]_|github_pat_[A-Za-z0-9]{22}_)(?<r>[A-Za-z0-9]{36,})")
        .examples(&["«ghp_{a36}»", "«github_pat_{a22}_{a59}»"]),
    sure("GITHUB_TOKEN", "", "ghs_", r"ghs_[A-Za-z0-9]+_eyJ[\w-]+\.[\w-]+\.(?<r>[\w-]{20,})").examples(&["«ghs_{d7}_eyJ{a33}.eyJ{a380}.{a86}»"]),
    sure("GITLAB_TOKEN", "a GitLab token", "glpat-|gldt-|glrt-|glptt-|glcbt-|gloas-|glsoat-|glagent-|glimt-|glft-|glffct-", r"gl[a-z]+-[\w-]{20,}(?:(?:\.[0-9a-z]{2})?\.[0-9a-z]{9}\b)?")
        .examples(&["«glpat-{a20}»", "«glpat-{a27}.{l9}»", "«glpat-{a40}.01.{l9}»", "«gloas-{h64}»"]),
    sure("NPM_TOKEN", "an npm token", "npm_", "npm_[A-Za-z0-9]{36}").examples(&["«npm_{a36}»"]),
    sure("SLACK_TOKEN", "a Slack token", "xox", r"(?:xoxe\.)?xox[abeoprs]-(?:[0-9]+-){1,4}(?<r>[A-Za-z0-9]{20,})")
        .examples(&["«xoxb-{d10}-{d13}-{a24}»", "«xoxe-1-{a146}»", "«xoxe.xoxp-1-{a164}»"]),
    sure("STRIPE_KEY", "a Stripe key", "sk_live_|rk_live_", "[rs]k_live_[A-Za-z0-9]{24,}").examples(&["«sk_live_{a24}»", "pk_live_{a24}"]),
    sure("ANTHROPIC_API_KEY", "an Anthropic API key", "sk-ant-", r"sk-ant-[a-z]+[0-9]{2}-(?<r>[\w-]{80,})").examples(&["«sk-ant-api03-{a95}»"]),
    sure("OPENAI_API_KEY", "an OpenAI API key", "sk-", r"sk-[\w-]{20,}T3BlbkFJ(?<r>[\w-]{20,})").examples(&["«sk-proj-{a74}T3Blbk{}FJ{a74}»"]),
    likely("OPENAI_API_KEY", "", "sk-", r"sk-(?:(?:proj|svcacct|admin)-[\w-]{40,}|[A-Za-z0-9]{48})").examples(&["«sk-{a48}»"]),
    // The first 52 characters are ids, and the platform's is not random.
    sure("AESP_API_KEY", "an API key of the Host", "aesp_|aespr_|aespj_|aespe_", "aesp[rje]?_[0-9a-v]{52}(?<r>[0-9a-v]{57})").examples(&["«aesp_{h109}»"]),
    likely("JWT", "a JSON Web Token", "eyJ", r"(?<r>eyJ)[\w-]{10,}\.eyJ[\w-]{10,}\.[\w-]{10,}").check(|_| true).examples(&["«eyJ{a20}.eyJ{a40}.{a43}»"]),
    likely("SLACK_APP_TOKEN", "a Slack app token", "xapp-", r"xapp-\d-[A-Z0-9]+-\d+-(?<r>[a-f0-9]{64})").examples(&["«xapp-1-{B11}-{d13}-{h64}»"]),
    likely("SLACK_WEBHOOK", "the secret of a Slack webhook", "hooks.slack.com/", r"hooks\.slack\.com/(?:services|workflows|triggers)/(?:\w+/){2,3}(?<v>[A-Za-z0-9]{24,})").check(|_| true)
        .examples(&["https://hooks.slack.com/services/T{B8}/B{B8}/«{a24}»", "https://hooks.slack.com/triggers/T{B8}/{d13}/«{h32}»"]),
    likely("DISCORD_WEBHOOK", "the secret of a Discord webhook", "/api/webhooks/", r"/api/webhooks/\d{17,20}/(?<v>[\w-]{60,})")
        .examples(&["https://discord.com/api/webhooks/{d18}/«{a68}»"]),
    likely("STRIPE_TEST_KEY", "a Stripe test key", "sk_test_|rk_test_", "[rs]k_test_[A-Za-z0-9]{24,}").examples(&["«sk_test_{a24}»"]),
    likely("WEBHOOK_SIGNING_SECRET", "a webhook signing secret", "whsec_", "whsec_[A-Za-z0-9+/]{32,}=*").examples(&["«whsec_{a32}»"]),
    likely("GOOGLE_API_KEY", "a Google API key", "AIza", r"AIza[\w-]{35}").check(|_| true).examples(&["?key=«AIza{a35}»&q=1"]),
    likely("GOOGLE_OAUTH_SECRET", "a Google OAuth client secret", "GOCSPX-", r"GOCSPX-[\w-]{28}").check(|_| true).examples(&["«GOCSPX-{a28}»"]),
    likely("GOOGLE_ACCESS_TOKEN", "a Google access token", "ya29.", r"ya29\.(?:[a-z]\.)?[\w-]{50,}").examples(&["«ya29.{a120}»"]),
    likely("AZURE_STORAGE_KEY", "an Azure storage key", "AccountKey=|SharedAccessKey=", "[A-Za-z]+=(?<v>[A-Za-z0-9+/]{43,86}={1,2})")
        .examples(&["AccountName=a;AccountKey=«{a86}==»;"]),
    likely("URL_SIGNATURE", "the signature of an Azure shared access URL", "&sig=", "&sig=(?<v>[A-Za-z0-9%+/]{43,}=?)").examples(&["?sv=2024&sig=«{a43}%3D»&sp=r"]),
    likely("ALIBABA_ACCESS_KEY", "an Alibaba Cloud access key", "LTAI", "LTAI[A-Za-z0-9]{17,21}").examples(&["«LTAI5{a19}»", "«LTAI5{a16}»"]),
    likely("DIGITALOCEAN_TOKEN", "a DigitalOcean token", "dop_v1_|doo_v1_|dor_v1_", "do[por]_v1_[a-f0-9]{64}").examples(&["«dop_v1_{h64}»"]),
    likely("HEROKU_API_KEY", "a Heroku API key", "HRKU-", r"HRKU-[\w-]{36,}").examples(&["«HRKU-{a60}»"]),
    likely("NETLIFY_TOKEN", "a Netlify token", "nfp_|nfc_|nfo_|nfu_|nfb_", "nf[pcoub]_[A-Za-z0-9]{36}").examples(&["«nfp_{a36}»", "«nfc_{a36}»"]),
    likely("FLY_TOKEN", "a Fly.io token", "fm1a_|fm1r_|fm2_|fo1_", r"(?:fm1[ar]|fm2|fo1)_[\w+/-]{43,}=*").examples(&["«fo1_{a43}»", "«fm1r_{a120}»"]),
    likely("TAILSCALE_KEY", "a Tailscale key", "tskey-", r"tskey-[a-z]+-\w+-(?<r>\w{20,})").examples(&["«tskey-auth-{a12}-{a32}»"]),
    likely("VAULT_TOKEN", "a Vault token", "hvs.|hvb.|hvr.", r"hv[sbr]\.[\w-]{24,}").examples(&["«hvs.{a90}»"]),
    likely("DOPPLER_TOKEN", "a Doppler token", "dp.pt.|dp.st.|dp.sa.|dp.ct.|dp.said.|dp.scim.|dp.audit.", r"dp\.[a-z]{2,5}\.(?:[\w-]{2,35}\.)?[A-Za-z0-9]{40,44}")
        .examples(&["«dp.pt.{a43}»", "«dp.audit.{a43}»"]),
    likely("ONEPASSWORD_TOKEN", "a 1Password service account token", "ops_eyJ", r"ops_eyJ[\w+/-]{100,}=*").examples(&["«ops_eyJ{a200}»"]),
    likely("AGE_SECRET_KEY", "an age secret key", "AGE-SECRET-KEY-1", "AGE-SECRET-KEY-1[0-9A-Z]{58}").examples(&["«AGE-SECRET-KEY-1{B58}»"]),
    likely("PULUMI_TOKEN", "a Pulumi token", "pul-", "pul-[a-f0-9]{40}").examples(&["«pul-{h40}»"]),
    likely("DOCKER_TOKEN", "a Docker Hub token", "dckr_pat_|dckr_oat_", r"dckr_[po]at_[\w-]{27,}").examples(&["«dckr_pat_{a27}»"]),
    likely("PYPI_TOKEN", "a PyPI token", "pypi-AgE", r"pypi-AgE[\w-]{60,}").examples(&["«pypi-AgE{a150}»"]),
    likely("RUBYGEMS_KEY", "a RubyGems key", "rubygems_", "rubygems_[a-f0-9]{48}").examples(&["«rubygems_{h48}»"]),
    likely("NUGET_KEY", "a NuGet key", "oy2", "oy2[a-z0-9]{43}").examples(&["«oy2{l43}»"]),
    likely("ARTIFACTORY_KEY", "an Artifactory key", "AKCp", "AKCp[A-Za-z0-9]{69}").examples(&["«AKCp{a69}»"]),
    likely("CIRCLECI_TOKEN", "a CircleCI token", "CCIPAT_|CCIPRJ_", "CCIP(?:AT|RJ)_[A-Za-z0-9]{20,24}_[a-f0-9]{40}").examples(&["«CCIPAT_{a22}_{h40}»"]),
    likely("BUILDKITE_TOKEN", "a Buildkite token", "bkua_|bkaa_|bkaj_", r"bk[a-z]{2}_[\w.-]{39,}[\w-]").examples(&["«bkua_{h40}»", "«bkaa_{a75}»."]),
    likely("SONAR_TOKEN", "a SonarQube token", "squ_|sqp_|sqa_", "sq[upa]_[a-f0-9]{40}").examples(&["«squ_{h40}»"]),
    likely("ATLASSIAN_TOKEN", "an Atlassian token", "ATATT3|ATCTT3", r"AT[AC]TT3[\w=-]{100,}").examples(&["«ATATT3{a177}={B8}»"]),
    likely("LINEAR_KEY", "a Linear key", "lin_api_", "lin_api_[A-Za-z0-9]{40}").examples(&["«lin_api_{a40}»"]),
    likely("NOTION_TOKEN", "a Notion token", "ntn_|secret_", "ntn_[A-Za-z0-9]{46}|secret_[A-Za-z0-9]{43}").examples(&["«ntn_{a46}»"]),
    likely("FIGMA_TOKEN", "a Figma token", "figd_|figp_", r"fig[dp]_[\w-]{40,}").examples(&["«figd_{a40}»", "«figp_{a40}»"]),
    likely("POSTMAN_KEY", "a Postman key", "PMAK-", "PMAK-[a-f0-9]{24}-(?<r>[a-f0-9]{34})").examples(&["«PMAK-{h24}-{h34}»"]),
    likely("HUBSPOT_TOKEN", "a HubSpot token", "pat-na|pat-eu", r"pat-(?:na|eu)\d-[a-f0-9]{8}(?:-[a-f0-9]{4}){3}-[a-f0-9]{12}").examples(&["«pat-na1-{h8}-{h4}-{h4}-{h4}-{h12}»"]),
    likely("DROPBOX_TOKEN", "a Dropbox token", "sl.", r"sl\.(?:u\.)?[\w-]{130,}").examples(&["«sl.{a136}»"]),
    likely("SHOPIFY_TOKEN", "a Shopify token", "shpat_|shpca_|shppa_|shpss_", "shp[a-z]{2}_[a-fA-F0-9]{32}").examples(&["«shpat_{h32}»"]),
    likely("SQUARE_TOKEN", "a Square token", "sq0atp-|sq0csp-|EAAA", r"sq0(?:atp|csp)-[\w-]{22,}|EAAA[\w-]{60}").examples(&["«sq0csp-{a43}»", "«EAAA{a60}»"]),
    likely("BRAINTREE_TOKEN", "a Braintree token", "access_token$", r"access_token\$production\$[a-z0-9]{16}\$(?<r>[a-f0-9]{32})").examples(&["«access_token$production${l16}${h32}»"]),
    likely("SENDGRID_KEY", "a SendGrid key", "SG.", r"SG\.[\w-]{22}\.[\w-]{43}").examples(&["«SG.{a22}.{a43}»"]),
    likely("MAILGUN_KEY", "a Mailgun key", "key-", "key-[a-f0-9]{32}").examples(&["«key-{h32}»"]),
    likely("BREVO_KEY", "a Brevo key", "xkeysib-", "xkeysib-[a-f0-9]{64}-[A-Za-z0-9]{16}").examples(&["«xkeysib-{h64}-{a16}»"]),
    likely("TELEGRAM_BOT_TOKEN", "a Telegram bot token", "telegram.org/bot", r"telegram\.org/bot(?<v>\d{8,10}:(?<r>[\w-]{35}))").examples(&["https://api.telegram.org/bot«{d10}:{a35}»/getMe"]),
    row("TELEGRAM_BOT_TOKEN", "", SECRET).alone(LIKELY, r"\d{8,10}:AA[\w-]{33}").examples(&["«{d10}:AA{a33}»", "{d10}:{a35}"]),
    row("MAILCHIMP_KEY", "a Mailchimp key", SECRET).alone(LIKELY, r"[a-f0-9]{32}-us\d\d?").examples(&["«{h32}-us21»", "{h32}"]),
    row("TWILIO_KEY", "a Twilio API key", SECRET).alone(LIKELY, "SK[a-f0-9]{32}").examples(&["«SK{h32}»", "SM{h32}"]),
    likely("MAPBOX_TOKEN", "a Mapbox secret token", "sk.eyJ", r"sk\.eyJ[\w-]{20,}\.(?<r>[\w-]{22})").examples(&["«sk.eyJ{a60}.{a22}»"]),
    likely("GRAFANA_TOKEN", "a Grafana token", "glsa_|glc_", "glsa_[A-Za-z0-9]{32}_[a-f0-9]{8}|glc_[A-Za-z0-9+/]{32,}=*").examples(&["«glsa_{a32}_{h8}»"]),
    likely("SENTRY_TOKEN", "a Sentry token", "sntryu_|sntrys_", r"sntry[us]_[\w+/=]{64,}").examples(&["«sntryu_{h64}»"]),
    likely("NEW_RELIC_KEY", "a New Relic key", "NRAK-", "NRAK-[A-Z0-9]{27}").examples(&["«NRAK-{B27}»"]),
    likely("DYNATRACE_TOKEN", "a Dynatrace token", "dt0c01.", r"dt0c01\.[A-Z0-9]{24}\.[A-Z0-9]{64}").examples(&["«dt0c01.{B24}.{B64}»"]),
    keyed("DATADOG_KEY", "a Datadog key", "dd api key|dd app key|datadog api key", "^[a-f0-9]{32,40}").examples(&["DD_API_KEY=«{h32}»", "{h32}"]),
    likely("DATABRICKS_TOKEN", "a Databricks token", "dapi", r"dapi[a-f0-9]{32}(?:-\d)?").examples(&["«dapi{h32}»"]),
    likely("PLANETSCALE_TOKEN", "a PlanetScale token", "pscale_", r"pscale_(?:tkn|pw|oauth)_[\w-]{32,}").examples(&["«pscale_tkn_{a43}»"]),
    likely("SUPABASE_KEY", "a Supabase key", "sbp_|sb_secret_", r"sbp_[a-f0-9]{40}|sb_secret_[\w-]{31,}").examples(&["«sbp_{h40}»"]),
    likely("HUGGING_FACE_TOKEN", "a Hugging Face token", "hf_|api_org_", "(?:hf|api_org)_[A-Za-z0-9]{34}").check(|_| true).examples(&["«hf_{a34}»", "«api_org_{a34}»"]),
    likely("GROQ_API_KEY", "a Groq API key", "gsk_", "gsk_[A-Za-z0-9]{52}").examples(&["«gsk_{a52}»"]),
    likely("XAI_API_KEY", "an xAI API key", "xai-", r"xai-\w{80}").examples(&["«xai-{a80}»"]),
    likely("OPENROUTER_API_KEY", "an OpenRouter API key", "sk-or-v1-", "sk-or-v1-[a-f0-9]{64}").examples(&["«sk-or-v1-{h64}»"]),
    likely("PERPLEXITY_API_KEY", "a Perplexity API key", "pplx-", "pplx-[A-Za-z0-9]{48}").examples(&["«pplx-{a48}»"]),
    likely("REPLICATE_TOKEN", "a Replicate token", "r8_", r"r8_[\w-]{37}").examples(&["«r8_{a37}»"]),
    likely("LANGSMITH_KEY", "a LangSmith key", "lsv2_", "lsv2_(?:pt|sk)_[a-f0-9]{32}_[a-f0-9]{10}").examples(&["«lsv2_pt_{h32}_{h10}»"]),
    likely("PINECONE_KEY", "a Pinecone key", "pcsk_", r"pcsk_\w{60,}").examples(&["«pcsk_{a6}_{a63}»"]),
    likely("PASSWORD_HASH", "a password's hash", "$2a$|$2b$|$2y$|$argon2|$6$", r"\$2[aby]\$\d\d\$[A-Za-z0-9./]{53}|\$argon2i?d?\$v=\d+\$[a-z\d=,]+\$[A-Za-z0-9+/]+\$[A-Za-z0-9+/]+|\$6\$(?:rounds=\d+\$)?[\w./]{1,16}\$[\w./]{86}")
        .examples(&["«$2b$12${a53}»", "«$6$rounds=5000${a16}${a86}»"]),
    // Those of `htpasswd`, `shadow`, WordPress, Drupal, Django and PostgreSQL.
    // Compose needs each `$` twice.
    likely("PASSWORD_HASH", "", "$$apr1$$|$$2y$$|$$2a$$|$$2b$$", r"\$\$(?:apr1\$\$[\w./]{8}\$\$[\w./]{22}|2[aby]\$\$\d\d\$\$[\w./]{53})")
        .check(|_| true).examples(&["users=ops:«$$apr1$${a8}$${a22}»"]),
    likely("PASSWORD_HASH", "", "$apr1$|$1$|$5$|$y$|$P$|$S$|:{SHA}|pbkdf2_sha|SCRAM-SHA-256$",
        r"\$(?:apr1|1|5|y)\$(?:[\w./=]{1,43}\$){1,2}[\w./]{22,43}|\$P\$[\w./]{31}|\$S\$[\w./]{52}|:(?<v>\{SHA\}[\w+/]{27}=)|pbkdf2_sha\d+\$\d+\$\w+\$[\w+/]{27,}=*|SCRAM-SHA-256\$\d+:[\w+/=]+\$[\w+/=]+:[\w+/]+=*")
        .check(|_| true)
        .examples(&["ada:«$apr1${a8}${a22}»", "root:«$y$j9T${a22}${a43}»:19000:0", "ada:«{SHA}{a27}=»", "«$P${a31}»", "«pbkdf2_sha256$600000${a22}${a43}=»", "echo $1$2"]),
    row("HTTP_AUTHORIZATION", "the credential of an HTTP request", SECRET).at("bearer ").alone(0.8, r"(?i:bearer) (?<v>[\w.~+/-]{16,}=*)").check(plausible::has_digit)
        .examples(&["Authorization: Bearer «{a40}»", "bearer authentication-schemes"]),
    row("HTTP_AUTHORIZATION", "", SECRET).at("Basic ").alone(0.8, "Basic (?<v>(?:[A-Za-z0-9+/]{4}){2,}(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?)")
        .check(|value| value.bytes().filter(u8::is_ascii_uppercase).count() >= 4 && (value.ends_with('=') || plausible::has_digit(value)))
        .examples(&["Basic «{a27}=»", "Basic Configuration"]),
    row("HTTP_AUTHORIZATION", "", SECRET).at("authorization:").fields("authorization|authorization header|auth header").parts(headers::authorization)
        .examples(&["Authorization: Token «{h12}»", "-H 'Authorization: Digest «user=\"a\", response=\"{h32}\"»' -v", "Authorization: Bearer $TOKEN", "Authorization: Bearer OAUTH2_TOKEN"]),
    row("HTTP_AUTHORIZATION", "", SECRET).at("cookie:|-b '|-b \"|-b $'").fields("cookie|cookie header").parts(headers::session_cookies)
        .examples(&["> Cookie: theme=dark; sid=«{a20}»; _ga=GA1.2.{d10}.{d10}", "Set-Cookie: shop=«{a32}»; Path=/; HttpOnly", "Cookie: session=<id>; lang=en",
            "curl https://shop.example \\\n  -b 'lang=en; sessionid=«{l32}»' \\", "git checkout -b 'fix-login'"]),
    row("HTTP_AUTHORIZATION", "", SECRET).at("true\t|false\t").parts(headers::stored_cookie)
        .examples(&[".shop.example\tTRUE\t/\tFALSE\t0\tsessionid\t«{l32}»\n", "shop.example\tFALSE\t/\tTRUE\t1893456000\ttheme\tdark\n"]),
    // Passwords in URLs are found in `addresses`.
    PASSWORD.check(plausible::password).fields("password|passwd|dbpasswd|passwrd|pswd|pword|passphrase|passcode|password hash|pw hash|pwd hash|pass hash|passwd hash|password digest|security answer|secret answer|\
            db pass|database pass|smtp pass|mail pass|email pass|user pass|admin pass|root pass|ftp pass|ssh pass|sudo pass|become pass|vault pass|auth pass|login pass|mysql pass|\
            postgres pass|pg pass|redis pass|redis auth|rediscli auth|mongo pass|default pass|key pass|store pass|require pass|db pw|temp pw|tmp pw|initial pw|new pw|old pw|redis pw|mysql pw|postgres pw|pg pw|mongo pw|smtp pw|mail pw|ftp pw|ldap pw|user pw|admin pw|root pw|bind pw|\
            bind credential")
        .examples(&["DB_PASSWORD=«hunter22»", "postgres://app:«s3cr@t»@db.example/app", "password = read_password()", "password: ${PASSWORD}", "password: must be long"]),
    PASSWORD.check(plausible::password_not_path).fields("pwd|db pwd|sql pwd|ftp pwd|smtp pwd|mail pwd|ldap pwd|user pwd|admin pwd|root pwd|login pwd")
        .examples(&["DBPWD=«Wint3r-Otter»", "Uid=sa;Pwd=«hunter22»;Db=a", "PWD=/home/ada"]),
    PASSWORD.check(|value| plausible::password_not_count(value) || passphrases::is_hyphenated(value)).fields("pass|pw|psw|creds")
        .examples(&["DB_PSW=«Wint3r-Otter»", "pass: «maple-otter-canyon-drift»", "pass: loop-invariant-code-motion", "pass: not-yet-run", "QUEUE_PASS=«Wint3r-Otter»", "pass: 120", "inline_pass: skipped", "tests_pass: run-2"]),
    PASSWORD.check(|value| value.len() >= 8 && plausible::password(value)).fields("psk|snmp community|wifi key|wpa key|wep key").examples(&["psk=«Wint3r-Otter»", "psk: sha256"]),
    // HAProxy's page of statistics, and Kafka's schema registry.
    PASSWORD.at("stats auth |auth.user.info=").alone(0.85, r#"(?:stats auth |auth\.user\.info=)[\w.-]{1,64}:(?<v>[^\s"'\\]{1,128})(?<r>)"#).check(plausible::login_password)
        .examples(&["  stats auth admin:«{a12}»", "basic.auth.user.info=KEY123:«{a12}»", "stats auth admin:${PW}"]),
    // Defaults: in a tag of Go, a parameter of Bicep, a parameter in YAML, and an attribute of Rust's clap.
    PASSWORD.at("password\" |password,").check(passwords::is_mixed)
        .alone(0.8, r#"(?i:password)[,\w]{0,24}" (?:envDefault|env-default|default):"(?<v>[^\s"\\]{6,128})(?<r>")"#)
        .examples(&["Pass string `env:\"DB_PASSWORD\" envDefault:\"«Zw1ebel77»\"`"]),
    PASSWORD.at("param ").alone(0.8, r"param \w{0,32}[Pp]assword string = '(?<v>[^\s'\\]{6,128})(?<r>')").check(passwords::is_mixed)
        .examples(&["param adminPassword string = '«Zw1ebel!77»'"]),
    PASSWORD.at("- name: ").check(passwords::is_mixed)
        .alone(0.8, r#"- name: [\w.-]{0,32}(?i:password)\r?\n(?: +(?:type|displayName|description): [^\n]+\n){0,3} +default: ["']?(?<v>[^\s"'\\]{6,128})(?<r>)"#)
        .examples(&["- name: dbPassword\n  type: string\n  default: «Zw1ebel!77»\n", "- name: dbPassword\n  default: changeme\n"]),
    PASSWORD.at("default_value = ").check(passwords::is_mixed)
        .alone(0.8, r#"default_value = "(?<v>[^\s"\\]{6,128})(?<r>")[^\n]{0,160}\n\s{0,16}(?:pub )?[a-z_]{0,32}password:"#)
        .examples(&["#[arg(long, default_value = \"«Zw1ebel!77»\")]\npassword: String,", "#[arg(long, default_value = \"Zw1ebel!77\")]\nname: String,"]),
    // Literals that no operator assigns: in C and C++, and in React.
    PASSWORD.at("std::string |strcpy(|strncpy(|strcmp(|[password, ").check(passwords::is_mixed)
        .alone(0.8, r#"(?:(?:std::string |str(?:n?cpy|cmp)\()[\w.>-]{0,48}(?i:passw(?:or)?d|secret|api_?key)\w{0,16}(?:, |[{(])|\[password, setPassword\] = useState\()["'](?<v>[^\s"'\\]{8,64})(?<r>["'])"#)
        .examples(&["std::string password{\"«Xk9w2pLq7»\"};", "strcpy(cfg->password, \"«Xk9w2pLq7»\");", "const [password, setPassword] = useState('«Xk9w2pLq7»')",
            "std::string name{\"Xk9w2pLq7\"};"]),
    // A script of SQL*Plus.
    PASSWORD.at("connect |conn ").alone(0.8, r"(?i:conn(?:ect)?) \w{1,30}/(?<v>[^\s@/]{6,64})(?<r>@\w)").check(plausible::password_not_word)
        .examples(&["CONNECT hr/«Xk9w2pLq7»@db", "CONNECT hr/&pass@db"]),
    // The text of a QR code for a wireless network.
    PASSWORD.at("wifi:").alone(0.85, r"WIFI:(?:[A-OQ-Z]:(?:\\.|[^;\\\n]){0,64};){0,4}P:(?<v>(?:\\.|[^;\\\n]){5,63})(?<r>;)").check(plausible::login_password)
        .examples(&["WIFI:T:WPA;S:Home;P:«Heron2026x»;;", "WIFI:T:nopass;S:Guest;P:;;", "WIFI:S:{ssid};P:{password};;"]),
    PASSWORD.at("jdbc:oracle:").alone(0.85, r"jdbc:oracle:\w+:\w+/(?<v>[^\s@]{1,128})@").check(plausible::password)
        .examples(&["jdbc:oracle:thin:app/«{a12}»@//db:1521/crm", "jdbc:oracle:thin:@//db:1521/crm"]),
    PASSWORD.check(plausible::pin).fields("pin").examples(&["PIN: «4921»", "reset_pin: 13", "pin: latest"]),
    PASSWORD.check(|value| plausible::pin(value) && value.len() != 6).fields("pincode").examples(&["SIM_PIN_CODE=«4821»"]),
    PASSWORD.check(plausible::pin).fields("sim pincode|card pincode|door pincode|alarm pincode|user pincode").examples(&["card_pin_code=«482193»"]),
    // A plant's alarms and an airport's gates have codes too.
    PASSWORD.check(plausible::pin).fields("door code|entry code|key safe code|keysafe code|key box code|lockbox code|lock box code|padlock code|burglar alarm code").examples(&["Key safe code: «4821»", "alarm_code: 7730"]),
    PASSWORD.check(plausible::password_not_word).fields("security credentials").examples(&["java.naming.security.credentials=«Wint3rx9»"]),
    PASSWORD.at("password is|--password ").alone(0.7, r#"(?i:password is:?|--password) ["']?(?<v>[^\s"']{5,}[^\s"'.,])(?<r>)"#).check(plausible::password_not_word)
        .examples(&["My password is «hunter22».", "The password is incorrect."]),
    PASSWORD.at("password |pw is|pwd ").check(plausible::password_not_count)
        .alone(0.7, r#"(?i:(?:password|pwd?) (?:is(?: now)?|(?:was |is |has been )?(?:changed|reset|set) to)) ["'`]?(?<v>[^\s"'`]{5,}[^\s"'`.,])(?<r>)"#)
        .examples(&["The router's pw is «Wint3rx»", "The root password was changed to «Wint3rx» today.", "The password is set to expire"]),
    PASSWORD.at("your password to |my password to |his password to |her password to ").check(plausible::password_not_count)
        .alone(0.7, r#"(?i:[a-z]+ password to) ["'`]?(?<v>[^\s"'`]{5,}[^\s"'`.,])(?<r>)"#)
        .examples(&["I reset your password to «Wint3rx».", "Use your password to unlock it."]),
    PASSWORD.at("password |passwort ").check(plausible::password_not_count)
        .alone(0.7, r"(?i:passwor[dt] (?:is(?: now)?|ist|lautet|(?:was |has been )?(?:changed |reset |set )?to)):? ?(?:<[a-z][^<>]{0,160}>){1,2}(?<v>[^\s<]{6,128})(?<r></)")
        .examples(&["Your password is <strong>«Wint3rx!»</strong>", "Your password is <b>required</b>"]),
    // Notes put all kinds of signs, or none, between the word and the password.
    PASSWORD.at("password |password*|passwort |pw |pwd ").check(passwords::is_made_up)
        .alone(0.7, r#"(?i:passwor[dt]|pwd?)\*{0,2} (?:(?:-|->|\xE2\x80[\x93\x94]|\xE2\x86\x92) )?(?<v>[^\s"'`]{7,63}[^\s"'`.,;)])(?<r>)"#)
        .examples(&["Password - «Kx82aab!»", "**Password** «Kx82aabQ»", "pw «Wint3rgarten» user ann", "Password → «Winter2024»", "Log in with the password «p4ssw0rd».", "the password Base64Encoded", "password AES256"]),
    PASSWORD.at("password is ").alone(0.7, r#"(?i:password is) "(?<v>[a-z]{3,12}(?: [a-z]{3,12}){2,7})(?<r>")"#).check(|words| !validation::is_message("password", words))
        .examples(&["The password is \"«correct horse battery»\".", "The password is \"not valid for this\"."]),
    // A rule of Redis's access control lists.
    PASSWORD.at(" on >").alone(0.8, r#" on >(?<v>[^\s"'<>]{6,128})(?<r> [~+&a-])"#).check(plausible::password)
        .examples(&["user worker on >«Wint3rx9» ~jobs:* +@all", "it goes on >twelve times"]),
    // The blocks of FactoryBot and RSpec, an assertion of Jest, and bcrypt's function where it is imported alone.
    PASSWORD.at("password { |password) { |password_confirmation { ").check(plausible::password_not_word)
        .alone(0.8, r#"password(?:_confirmation)?\)? \{ ["'](?<v>[^\s"'{]{4,128})(?<r>["'] \})"#)
        .examples(&["password { \"«Wint3rx9»\" }", "let(:password) { '«Wint3rx9»' }", "password { \"pw#{n}1\" }"]),
    PASSWORD.at("password).to").check(plausible::password_not_word)
        .alone(0.8, r#"(?i:password)\)\.to(?:Be|Equal|StrictEqual)\(["'](?<v>[^\s"']{4,128})(?<r>["']\))"#)
        .examples(&["expect(cfg.password).toEqual('«Wint3rx9»');", "expect(typeof cfg.password).toBe('string');"]),
    PASSWORD.at("await hash(").check(plausible::password_not_word).alone(0.8, r#"await hash\(["'](?<v>[^\s"']{4,128})(?<r>["'], 1\d\))"#)
        .examples(&["await hash('«Wint3rx9»', 10);", "await hash('sha256', data);"]),
    PASSWORD.check(plausible::password_not_word).fields("plaintext value").examples(&["plaintext_value = \"«Wint3rx9»\""]),
    PASSWORD.at("pragma key|pragma rekey").check(plausible::password_not_word).alone(0.8, r"(?i:pragma (?:re)?key) ?= ?'(?<v>[^\s'{]{4,128})(?<r>')")
        .examples(&["PRAGMA key = '«Wint3rx9»';", "PRAGMA key = '%s';"]),
    // A script for Expect answers a prompt.
    PASSWORD.at("expect \"").check(plausible::password_not_word)
        .alone(0.8, r#"expect "[^\n"]{0,24}assword[^\n"]{0,24}"\s{1,16}(?:\{\s{0,16})?(?:exp_)?send (?:-- )?"(?<v>[^\s"$\\]{4,128})(?<r>\\[rn]")"#)
        .examples(&["expect \"password:\"\nsend \"«Wint3rx9»\\r\"", "expect \"password:\"\nsend \"$secret\\r\""]),
    PASSWORD.at("pin ").alone(0.7, r"PIN (?:is )?(?<v>\d{4,6})(?<r>[^\d]|$)").examples(&["Her card has the PIN «4821».", "pin 1024", "PIN 13"]),
    PASSWORD.at("password is: ").alone(0.7, r"(?i:password is): +(?<v>[A-Za-z]{4,64})(?<r>\.?\r?(?:\n|$))").check(passwords::is_no_verdict)
        .examples(&["Your password is: «tiger»\nThanks", "The password is: invalid", "Your password is: too short"]),
    PASSWORD.at("passwort ist|passwort lautet|kennwort ist|kennwort lautet|de passe est|contraseña es|senha é|password è|wachtwoord is").check(plausible::password_not_word)
        .alone(0.7, r#"(?i:(?:pass|kenn)wort (?:ist|lautet)|de passe est|contraseña es|senha é|password è|wachtwoord is) ?:? ["']?(?<v>[^\s"']{5,}[^\s"'.,])(?<r>)"#)
        .examples(&["Das Passwort ist «Sommer2024».", "Le mot de passe est : «Soleil2024»", "La contraseña es «Verano2024»", "Das Passwort ist abgelaufen."]),
    PASSWORD.at("curlopt_userpwd").alone(0.85, r#"CURLOPT_USERPWD, ["'][^\s:"']{1,64}:(?<v>[^\s"']{1,128})(?<r>["'])"#).check(plausible::login_password)
        .examples(&["curl_setopt($ch, CURLOPT_USERPWD, 'app:«{a12}»');", "curl_setopt($ch, CURLOPT_USERPWD, \"$user:$password\");"]),
    PASSWORD.at("crypto isakmp key |tacacs-server key |radius-server key ").check(plausible::password_not_word)
        .alone(0.85, r"(?:crypto isakmp|(?:tacacs|radius)-server) key (?:[067] )?(?<v>\S{4,128})(?<r>)")
        .examples(&["crypto isakmp key «Vpn2024x» address 0.0.0.0", "tacacs-server key 7 «0822455D0A16»", "crypto isakmp key keystring"]),
    PASSWORD.at("password for |password to ").check(plausible::password_not_count)
        .alone(0.7, r#"(?i:password (?:for|to) )[^:\n]{1,48}?(?::| is:?| =) +["'`]?(?<v>[^\s"'`]{5,}[^\s"'`.,])(?<r>)"#)
        .examples(&["Password for Xero: «Heron2026x»", "The password for the zip is «Hq82mmZp».", "Password for user ada: authentication failed"]),
    PASSWORD.at("login: |credentials: |creds: ").check(passwords::is_mixed).alone(0.7, r"(?i:[a-z]+): +[\w.-]{1,64} ?/ ?(?<v>[^\s`]{7,}[^\s`.,])(?<r>)")
        .examples(&["Login: admin / «Stag1ng!2026»", "login: accounts/sign-in"]),
    // It also means any key or code.
    PASSWORD.check(passwords::is_mixed).fields("clave").examples(&["clave: «Kx9trew22»", "clave: A1234-MX"]),
    GENERIC.at("/reset/|/reset-password/|/reset_password/|/password-reset/|/password_reset/|/magic-link/")
        .alone(LIKELY, r"/[\w-]+/(?:\w{1,8}/)?(?<v>(?:[\w-]+\.)*[\w-]*(?:[A-Za-z0-9]{16}|[0-9a-f]{4}-[0-9a-f]{12})[\w-]*(?:\.[\w-]+)*)").check(plausible::has_digit)
        .examples(&["https://shop.example/reset-password/«{h32}»", "https://shop.example/accounts/reset/MTc/«c4k2xq-{h32}»/", "https://shop.example/reset-password/how-to-get-a-2fa-code"]),
    GENERIC.check(plausible::secret).fields("secret|secret key|api key|access key|private key|signing key|encryption key|master key|account key|license key|functions key|\
            access token|refresh token|auth token|api token|session token|id token|bearer token|bot token|client key data|session cookie|erlang cookie|release cookie|\
            secret string|secure string|secret text|secret key base|preshared key|key material|identity token|registry token|jsessionid|phpsessid|asp.net sessionid|connect.sid")
        .examples(&["client_secret: «{a20}»", "?api_key=«{h32}»&page=2", "RABBITMQ_ERLANG_COOKIE=«SWQOKODSQALRPCLNMEQG»", "api_key: YOUR_API_KEY"]),
    // OpenWeather's key. Other services' `appid` is public, and has another form.
    GENERIC.at("appid=").alone(0.8, r"(?i:appid)=(?<v>[a-f0-9]{32})(?<r>[^\w-]|$)").examples(&["?q=Truro&appid=«{h32}»", "?appid=440"]),
    // PuTTY's file of a private key.
    GENERIC.at("private-lines: ").alone(0.95, r"Private-Lines: \d+\r?\n(?<v>(?:[A-Za-z0-9+/=]{4,64}\r?\n){0,63}[A-Za-z0-9+/=]{4,64})(?:\r?\n|$)")
        .examples(&["Private-Lines: 2\n«{a64}\n{a24}»\nPrivate-MAC: 00", "Private-Lines: 1\nPrivate-MAC: 00"]),
    // Other providers' keys for S3 and the like have other forms.
    GENERIC.check(passwords::is_long_key).fields("third party key").examples(&["MAPS_KEY=«{h32}»", "SITE_KEY={h32}", "SORT_KEY=customer_name_and_order_date_2"]),
    GENERIC.check(plausible::random_secret).fields("secret access key|aws secret key|dd api key|dd app key|datadog api key")
        .examples(&["R2_SECRET_ACCESS_KEY=«{h64}»", "secretAccessKey: «{a31}»", "AWS_SECRET_ACCESS_KEY=YOUR_KEY"]),
    GENERIC.check(plausible::random_secret).fields("token|auth|authorization|credential|session key|github pat|gh pat|gitlab pat|devops pat").examples(&["token=«{h24}»", "token: hello", "next_page_token={h24}"]),
    GENERIC.check(plausible::seed_phrase).fields("mnemonic|mnemonic phrase|seed phrase|recovery phrase")
        .examples(&["id: 1\nmnemonic: «legal winner thank year wave sausage worth useful legal winner thank yellow»\n", "mnemonic: mov"]),
    GENERIC.check(passwords::are_recovery_codes).fields("recovery code|backup code")
        .examples(&["recovery_code: «8f3k-2m9x»", "backup_codes: 10", "{\"recovery_codes\": \"«8f3k-29dk 77ab-c01z»\"}", "backup_codes: 10 codes left"]),
    GENERIC.check(plausible::random_key).fields("app key|application key|auth key|logged in key|nonce key|hmac key|aes key|fernet key|crypt key|\
            cipher key|cookie key|validation key|decryption key|activation key|admin key|service key|service role key|supabase service role|subscription key|\
            webhook key|deploy key|unseal key|openai key|stripe key|sendgrid key|mailgun key|\
            auth salt|logged in salt|nonce salt|hash salt|token salt|secret salt|security salt|encryption salt|pepper")
        .examples(&["APP_KEY=«base64:{a43}=»", "AUTH_SALT='«{a12}#! |;{a14}^&{a9}»'", "app_key: billing", "PUBLIC_KEY={a32}"]),
    GENERIC.check(|value| plausible::random_key(value) || (value.len() >= 16 && plausible::secret(value)))
        .fields("jwt key|jwt settings key|jwt options key|jwt config key").examples(&["Jwt.Key=«ThisIsWhatSignsOurTokens»", "jwt_key: primary"]),
    // A colon elsewhere ends a key, but .NET joins a setting's levels with it.
    GENERIC.at("jwt:key").alone(0.85, r#"(?i:jwt:key)["']?(?: ?= ?| )["']?(?<v>[^\s"']{16,})(?<r>)"#).check(plausible::secret)
        .examples(&["Jwt:Key = «{a20}»", "dotnet user-secrets set \"Jwt:Key\" \"«{a32}»\"", "config[\"Jwt:Key\"]"]),
    // WordPress draws 64 characters, which may read as a template or a placeholder.
    GENERIC.at("define(").alone(0.9, r#"define\( *['"](?:AUTH|SECURE_AUTH|LOGGED_IN|NONCE)_(?:KEY|SALT)['"], *'(?<v>[^'\n]{64})'"#)
        .examples(&["define('NONCE_KEY', '«<{a30}...{a29}>»');", "define('NONCE_KEY', 'put your unique phrase here');"]),
    GENERIC.check(plausible::secret_not_name).fields("secrets|password salt").examples(&["secrets: «{h24}»", "PASSWORD_SALT=«Zk81mQx0»", "secrets: inherit"]),
    GENERIC.check(plausible::otp_seed).fields("totp|hotp|otp|mfa|2fa|otp auth|totp seed|totp key|otp seed|otp key|mfa seed|mfa key|2fa seed|2fa key|authenticator key")
        .examples(&["login_totp=«{B32}»", "totp: enabled", "otp: 492817"]),
    GENERIC.at("otpauth://").alone(0.9, r#"otpauth://[^\s"<>]{0,200}?[?&;]secret=(?<v>[A-Za-z2-7]{16,}=*)"#)
        .examples(&["otpauth://totp/Shop:ada?secret=«{B32}»&issuer=Shop", "otpauth://totp/Shop?issuer=Shop&amp;secret=«{B16}»"]),
];
