//! What the user lacks, and the statements that grant all of it.

use tokio_postgres::Client;

use crate::{ConnectError, PostgresOptions, connect::first_row, options::quoted};

const PRIVILEGES: &str = "
    SELECT current_user, current_database(),
        EXISTS (SELECT FROM pg_language WHERE lanname = 'plpgsql' AND has_language_privilege(oid, 'USAGE')),
        has_database_privilege(current_database(), 'CREATE'),
        has_schema_privilege(n.oid, 'USAGE') AND has_schema_privilege(n.oid, 'CREATE'),
        EXISTS (
            SELECT FROM (
                SELECT relname, relowner FROM pg_class WHERE relnamespace = n.oid AND relkind = 'r'
                UNION ALL
                SELECT proname, proowner FROM pg_proc WHERE pronamespace = n.oid
            ) AS parts (name, owner)
            WHERE starts_with(name::text, 'aesp_') AND NOT pg_has_role(owner, 'USAGE')
        ),
        EXISTS (
            SELECT FROM pg_class AS c, unnest(ARRAY['SELECT', 'INSERT', 'UPDATE', 'DELETE']) AS privilege
            WHERE relnamespace = n.oid AND relkind = 'r' AND starts_with(relname::text, 'aesp_')
                AND pg_has_role(relowner, 'USAGE') AND NOT has_table_privilege(c.oid, privilege)
        ),
        EXISTS (
            SELECT FROM pg_proc AS p
            WHERE pronamespace = n.oid AND starts_with(proname::text, 'aesp_')
                AND pg_has_role(proowner, 'USAGE') AND NOT has_function_privilege(p.oid, 'EXECUTE')
        )
    FROM (SELECT to_regnamespace(current_setting('search_path'))::oid) AS n (oid)";

pub(super) async fn check(client: &Client, options: &PostgresOptions) -> Result<(), ConnectError> {
    let row = first_row(client, PRIVILEGES, options.url.connect_timeout).await?;
    let user = quoted(row.try_get(0)?.unwrap_or_default());
    let database = quoted(row.try_get(1)?.unwrap_or_default());
    let schema = options.quoted_schema();
    let may_use_language = row.try_get(2)? == Some("t");
    let may_create_schema = row.try_get(3)? == Some("t");
    let may_use_schema = row.try_get(4)?.map(|answer| answer == "t");
    let has_other_owner = row.try_get(5)? == Some("t");
    // An owner's privileges can be revoked too.
    let has_revoked_table = row.try_get(6)? == Some("t");
    let has_revoked_routine = row.try_get(7)? == Some("t");

    let mut lacks = Vec::new();
    let mut statements = Vec::new();
    if !may_use_language {
        lacks.push("may not use PL/pgSQL".to_owned());
        statements.push(format!("GRANT USAGE ON LANGUAGE plpgsql TO {user}"));
    }
    if may_use_schema.is_none() && !may_create_schema {
        lacks.push(format!("may not create the schema {schema}"));
        statements.push(format!("CREATE SCHEMA {schema} AUTHORIZATION {user}"));
    }
    if may_use_schema == Some(false) {
        lacks.push(format!("may not create tables in the schema {schema}"));
        statements.push(format!("GRANT USAGE, CREATE ON SCHEMA {schema} TO {user}"));
    }
    if has_other_owner {
        lacks.push("does not own the store's tables and routines, as after pg_restore --no-owner".to_owned());
        statements.push(change_of_owner(&schema, &user));
    }
    if has_revoked_table {
        lacks.push("may not read and write the store's tables".to_owned());
        statements.push(format!("GRANT ALL ON ALL TABLES IN SCHEMA {schema} TO {user}"));
    }
    if has_revoked_routine {
        lacks.push("may not run the store's routines".to_owned());
        statements.push(format!("GRANT EXECUTE ON ALL ROUTINES IN SCHEMA {schema} TO {user}"));
    }
    if lacks.is_empty() {
        return Ok(());
    }
    Err(ConnectError::lasting(
        format!("the PostgreSQL user {user} {}", lacks.join(", and ")),
        format!("as an administrator of {database}, run: {}", statements.join("; ")),
    ))
}

/// Returns one statement that gives all of the store to a user. Both names are quoted. `REASSIGN OWNED` would give it everything
/// else of the present owner too.
fn change_of_owner(schema: &str, user: &str) -> String {
    let schema = schema.replace('\'', "''");
    let user = user.replace('\'', "''");
    format!(
        "DO $$ DECLARE part text; BEGIN FOR part IN \
         SELECT 'TABLE ' || oid::regclass FROM pg_class \
         WHERE relnamespace = '{schema}'::regnamespace AND relkind = 'r' AND relname ~ '^aesp_' \
         UNION ALL SELECT 'ROUTINE ' || oid::regprocedure FROM pg_proc \
         WHERE pronamespace = '{schema}'::regnamespace AND proname ~ '^aesp_' \
         LOOP EXECUTE 'ALTER ' || part || ' OWNER TO {user}'; END LOOP; END $$"
    )
}
