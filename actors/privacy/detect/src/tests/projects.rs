//! Where projects keep their secrets, and what well-known schemas call their people.

use super::{check_marked, check_texts, mask};

#[test]
fn the_default_of_a_reference_to_a_secret_is_found() {
    check_texts(&[
        "PG_PASSWORD=${PGPW:-«PASSWORD {a12}»}\nPORT=${PORT:-5432}\n",
        "environment:\n  POSTGRES_PASSWORD: \"${PGPW-«PASSWORD {a12}»}\"\n  API_KEY: ${A:-${B:-«SECRET {a20}»}}\n",
        "#!/bin/bash\nset -e\nif [ -f x ]; then\n  export PGPASSWORD=\"${LOGIN:=«PASSWORD {a12}»}\"\nfi\n",
        "<db><password>${db.login:«PASSWORD {a12}»}</password></db>",
        "password: <%= ENV.fetch(\"PW\") { \"«PASSWORD {a12}»\" } %>\n",
        "password: <%= ENV.fetch('PW', '«PASSWORD {a12}»') %>\n",
        "db_password: \"{{ lookup('env', 'PW') | default('«PASSWORD {a12}»') }}\"\n",
        "password = os.environ.get(\"X\", \"«PASSWORD {a12}»\")",
        "password: process.env.X || \"«PASSWORD {a12}»\",",
        "A_PASSWORD=${PW:?not set}\nB_PASSWORD=${db-login}\nC_PASSWORD=${vault:db/app}\nD_PASSWORD=${A:-$OTHER}\n",
        "connect(password=os.getenv(\"PW\"), host=os.getenv(\"HOST\", \"db1\"))",
    ]);
    check_marked(&[r#"{"password":"${LOGIN:-«PASSWORD Wint3r-Otter»}","host":"${HOST:-db1}"}"#], mask);
}

#[test]
fn the_keys_of_frameworks_and_networks_are_found() {
    check_texts(&[
        "SECRET_KEY_BASE=«SECRET {h20}»\nAPP_KEY=«SECRET base64:{a43}=»\nAPI_TOKEN_SALT=«SECRET {a22}»\nCACHE_KEY={a24}\n",
        "<?php\ndefine( 'AUTH_KEY', '«SECRET x7#Lq!{a16}»' );\ndefine('NONCE_SALT',  '«SECRET ${ |%s<{a27} ;{a25}{ }»');\n",
        "<?php\ndefine( 'AUTH_KEY', 'put your unique phrase here' );\n",
        "[Peer]\nPublicKey = {a42}A=\nPresharedKey = «SECRET {a43}=»\n",
        "network={\n  ssid=\"home\"\n  psk=\"«PASSWORD grey heron 7»\"\n}\n",
        "<machineKey validationKey=\"«SECRET {h64}»\" decryptionKey=\"«SECRET {h48}»\" />",
        "SetEnv DB_PASSWORD «PASSWORD {a12}»\nfastcgi_param  DB_PASSWORD  «PASSWORD {a14}»;\n",
    ]);
}

#[test]
fn a_password_is_found_by_its_position() {
    check_texts(&[
        "db.internal:5432:crm:app:«PASSWORD {a12}»\n*:*:*:postgres:«PASSWORD grey heron»\r\n",
        "db:5432:crm:app:«PASSWORD {a6}\\:{a7}»\n",
        "echo \"db:6432:*:app:«PASSWORD {a12}»\" > ~/.pgpass",
        "DSN=app:«PASSWORD {a12}»@tcp(db:3306)/crm",
        "hostname:port:database:username:password\nmain.c:5432:12:error:unknown\narn:*:iam:*:role\n%s:%s@tcp(%s)/%s",
    ]);
}

#[test]
fn the_people_of_orders_tickets_and_payments_are_found() {
    check_texts(&[
        "order_id,ship_name,ship_address\n1,«PERSON Marit Oldenkamp»,«LOCATION 12 Mill Lane»\n",
        "[{'ShipName': '«PERSON Marit Oldenkamp»', 'ShipAddress': '«LOCATION 12 Mill Lane»'}]",
        "Submitter,Remitter Name,ship_to\n«PERSON Marit Oldenkamp»,«PERSON Piet Quill»,«PERSON Ilse Brandvold»\n",
        "Card Name,Customer Email\n«PERSON Marit Oldenkamp»,«EMAIL_ADDRESS m@post.example»\n",
        "Card Name,Rarity\nGrey Heron,rare\n",
    ]);
}
