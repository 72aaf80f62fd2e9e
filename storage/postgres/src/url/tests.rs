use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use proptest::prelude::*;
use tokio_postgres::config::ChannelBinding;

use super::*;

fn url(text: &str) -> PostgresUrl {
    crate::fuzzing::url(text);
    text.parse().unwrap_or_else(|error| panic!("{text}: {error}"))
}

fn hosts(text: &str) -> Vec<String> {
    url(text).hosts.iter().map(Host::to_string).collect()
}

fn refusal(text: &str) -> String {
    text.parse::<PostgresUrl>().expect_err(text).to_string()
}

fn password(text: &str) -> String {
    url(text).password().expect(text).expose().to_owned()
}

fn file(path: &str, checks_name: bool) -> Trust {
    Trust::File { path: path.into(), checks_name }
}

#[test]
fn the_urls_of_managed_services_are_read() {
    let rds = url(
        "postgresql://aesp@db.c9ak.eu-west-1.rds.amazonaws.com/aesp?sslmode=verify-full&sslrootcert=bundle.pem",
    );
    assert_eq!(rds.tls.trust, file("bundle.pem", true));

    let cloud_sql =
        url("postgres://aesp@192.0.2.7/aesp?sslmode=verify-ca&sslrootcert=ca.pem&sslcert=c.pem&sslkey=c.key");
    assert_eq!(cloud_sql.tls.trust, file("ca.pem", false));
    assert_eq!(cloud_sql.files(), ["ca.pem", "c.pem", "c.key"].map(PathBuf::from));
    assert_eq!(
        hosts("postgres://aesp:pw@/aesp?host=/cloudsql/acme:eu:db"),
        ["/cloudsql/acme:eu:db/.s.PGSQL.5432"]
    );

    for user in ["aesp%40acme", "aesp@acme"] {
        let azure =
            url(&format!("postgres://{user}:pw@acme.postgres.database.azure.com/postgres?sslmode=require"));
        assert_eq!(azure.driver.get_user(), Some("aesp@acme"));
        assert_eq!(azure.tls.mode, TlsMode::Require);
    }

    let operator = url("postgresql://app:pw@cluster-rw.default:5432/app\n");
    assert_eq!(operator.to_string(), "postgres://app@cluster-rw.default:5432/app");
    assert_eq!(operator.tls.mode, TlsMode::Prefer);

    let supabase = url(
        "postgres://postgres.ref:pw@pooler.supabase.com:5432/postgres?sslmode=require&supa=base-pooler.x",
    );
    assert_eq!(supabase.driver.get_user(), Some("postgres.ref"));

    let neon = url(
        "postgresql://o:pw@ep-a-1.neon.tech/db?sslmode=require&channel_binding=require&options=endpoint%3Dep-a-1",
    );
    assert_eq!(neon.tls.channel_binding, ChannelBinding::Require);
    assert_eq!(neon.driver.get_options(), Some("endpoint=ep-a-1"));
}

#[test]
fn hosts_are_read_in_every_form() {
    assert_eq!(hosts("postgres://a,b:5433,[::1],[::2]:7/db"), ["a:5432", "b:5433", "[::1]:5432", "[::2]:7"]);
    assert_eq!(hosts("postgres:///db?host=a,b&port=6"), ["a:6", "b:6"]);
    assert_eq!(hosts("postgres://ignored/db?host=a,b&port=6,7&target_session_attrs=primary"), ["a:6", "b:7"]);
    assert_eq!(hosts("postgres://%2Ftmp%2Fpg:9/db"), ["/tmp/pg/.s.PGSQL.9"]);
    assert_eq!(hosts("POSTGRESQL://"), ["/var/run/postgresql/.s.PGSQL.5432"]);
    assert_eq!(hosts("postgres://?hostaddr=192.0.2.1"), ["192.0.2.1:5432"]);
    let pinned = Host::Tcp { name: "db".into(), address: Some([192, 0, 2, 1].into()), port: 5432 };
    assert_eq!(url("postgres://db?hostaddr=192.0.2.1").hosts, [pinned]);
    assert_eq!(url("postgres://db:1?user=a@b").driver.get_user(), Some("a@b"));
}

#[test]
fn a_url_is_narrowed_to_one_of_its_hosts() {
    for (both, second) in [
        ("postgres://u:pw@a:1,b:2/db?sslmode=require", "postgres://u:pw@b:2/db?sslmode=require"),
        ("postgres://a:1,b:2/db?hostaddr=192.0.2.1,192.0.2.2", "postgres://b:2/db?hostaddr=192.0.2.2"),
    ] {
        let both = url(both);
        assert_eq!(both.with_only(&both.hosts[1]), url(second));
    }
}

#[test]
fn passwords_are_read_as_people_write_them() {
    assert_eq!(password("postgres://u:p%40%2F%25%C3%A9@db/x"), "p@/%é");
    assert_eq!(password("postgres://u:a:b@c?d#e&f=g+h@db/x"), "a:b@c?d#e&f=g+h");
    assert_eq!(password("postgres://u:old@db/x?password=new"), "new");
    assert!(url("postgres://u:@db/x").password().is_none());
}

#[test]
fn each_sslmode_means_what_it_does_in_libpq() {
    let modes = [
        ("", TlsMode::Prefer, Trust::Anyone),
        ("sslmode=disable", TlsMode::Disable, Trust::Anyone),
        ("sslmode=allow", TlsMode::Allow, Trust::Anyone),
        ("sslmode=require", TlsMode::Require, Trust::Anyone),
        ("ssl=true", TlsMode::Require, Trust::Anyone),
        ("sslmode=require&sslrootcert=ca", TlsMode::Require, file("ca", false)),
        ("sslmode=verify-ca&sslrootcert=ca", TlsMode::Require, file("ca", false)),
        ("sslmode=verify-full&sslrootcert=ca", TlsMode::Require, file("ca", true)),
        ("sslmode=verify-full", TlsMode::Require, Trust::System),
        ("sslrootcert=system", TlsMode::Require, Trust::System),
        ("sslmode=verify-full&host=/tmp", TlsMode::Disable, Trust::Anyone),
    ];
    for (query, mode, trust) in modes {
        let tls = url(&format!("postgres://db/x?{query}")).tls;
        assert_eq!(tls.mode, mode, "{query}");
        assert_eq!(tls.trust, trust, "{query}");
    }
}

#[test]
fn only_local_and_verified_connections_count_as_protected() {
    for place in ["localhost", "127.0.0.1,[::1]", "%2Ftmp", "db?sslmode=verify-full"] {
        assert!(url(&format!("postgres://{place}")).is_protected(), "{place}");
    }
    for place in ["localhost,db", "db?sslmode=require", "db?sslrootcert=ca", "localhost?hostaddr=192.0.2.1"] {
        assert!(!url(&format!("postgres://{place}")).is_protected(), "{place}");
    }
}

#[test]
fn what_cannot_be_honoured_is_refused_with_its_cause() {
    let refused = [
        ("db/x?sslmod=require", "did you mean sslmode?"),
        ("db/x?sslcrl=list.pem", "sslcrl is not supported"),
        ("db/x?pgbouncer=true", "transaction mode"),
        ("db/x?schema=public", "store.postgres.schema"),
        ("db/x?options=-c%20search_path%3Dx", "store.postgres.schema"),
        ("db/x?passfile=.pgpass", "store.postgres.password"),
        ("db/x?target_session_attrs=standby", "needs the primary"),
        ("db/x?sslmode=on", "one of disable, allow"),
        ("db/x?sslmode=verify-ca", "sslrootcert"),
        ("db/x?sslmode=require&sslrootcert=system", "verify-full"),
        ("db/x?sslmode=disable&sslrootcert=ca", "need TLS"),
        ("db/x?sslmode=disable&ssl=true", "contradicts"),
        ("db/x?sslnegotiation=direct", "needs sslmode=require"),
        ("db/x?sslcert=c.pem", "together"),
        ("db/x?gssencmode=require", "gssencmode"),
        ("db/x?connect_timeout=soon", "connect_timeout must be a number"),
        ("db/x?sslmode", "NAME=VALUE"),
        ("a,b/x?port=1,2,3", "one for each host"),
        ("a,b/x?hostaddr=192.0.2.1", "one address for each host"),
        ("db:0/x", "from 1 to 65535"),
        ("[::1/x", "IPv6"),
        ("u:a/b@db/x", "%2F"),
        ("u:100%@db/x", "%25"),
        ("u:a%00@db/x", "%00"),
    ];
    for (rest, cause) in refused {
        let why = refusal(&format!("postgres://{rest}"));
        assert!(why.contains(cause), "{rest}: {why}");
    }
    assert!(refusal("host=db password=x").contains("postgres://"));
}

#[test]
fn files_can_be_moved() {
    let relative = url("postgres://u:pw@db/x?sslrootcert=system&sslcert=c.pem&sslkey=c.key");
    let moved = relative.with_files(|path| Ok(Path::new("/etc/a b").join(path))).unwrap();
    let expected =
        "postgres://u@db:5432/x?sslcert=/etc/a%20b/c.pem&sslkey=/etc/a%20b/c.key&sslrootcert=system";
    assert_eq!(moved.to_string(), expected);
    assert_eq!(moved.password().unwrap().expose(), "pw");
    assert_eq!(moved.tls.identity.unwrap().key, Path::new("/etc/a b/c.key"));
}

proptest! {
    #[test]
    fn an_encoded_password_is_read_exactly(secret in "[^\\x00]{1,20}") {
        let encoded = utf8_percent_encode(&secret, NON_ALPHANUMERIC);
        prop_assert_eq!(password(&format!("postgres://u:{encoded}@db/x")), secret);
    }

    #[test]
    fn no_piece_of_a_bare_password_is_shown(secret in "(zq|7|[@/?:=&%,#\\[ ]){1,8}", in_query: bool) {
        let text = if in_query { format!("postgres://db/x?password={secret}") } else { format!("postgres://u:{secret}@db/x") };
        let shown = format!("{:?}", text.parse::<PostgresUrl>());
        prop_assert!(!shown.contains("zq"), "{}", shown);
    }

    #[test]
    fn what_is_written_reads_the_same(
        rest in "(a|5|::1|%2F|%2C|é|[@/?:&,\\[\\]]|&host=|&hostaddr=::1|&port=|&password=|&dbname=){0,10}"
    ) {
        crate::fuzzing::url(&format!("postgres://{rest}"));
    }
}
