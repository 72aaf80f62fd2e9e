//! Where projects keep their secrets, and what well-known schemas call their people.

use crate::marked::{check_marked, check_texts, mask};

#[test]
fn the_default_of_a_reference_to_a_secret_is_found() {
    check_texts(&[
        "PG_PASSWORD=${PGPW:-«PASSWORD {a12}»}\nPORT=${PORT:-5432}\n",
        "environment:\n  POSTGRES_PASSWORD: \"${PGPW-«PASSWORD {a12}»}\"\n  API_KEY: ${A:-${B:-«SECRET {a20}»}}\n",
        "#!/bin/bash\nset -e\nif [ -f x ]; then\n  export PGPASSWORD=\"${DB_PASSWORD:=«PASSWORD {a12}»}\"\nfi\n",
        "<db><password>${db.password:«PASSWORD {a12}»}</password></db>",
        "password: <%= ENV.fetch(\"PW\") { \"«PASSWORD {a12}»\" } %>\n",
        "password: <%= ENV.fetch('PW', '«PASSWORD {a12}»') %>\n",
        "db_password: \"{{ lookup('env', 'PW') | default('«PASSWORD {a12}»') }}\"\n",
        "password = os.environ.get(\"X\", \"«PASSWORD {a12}»\")",
        "password: process.env.X || \"«PASSWORD {a12}»\",",
        "A_PASSWORD=${PW:?not set}\nB_PASSWORD=${db-login}\nC_PASSWORD=${vault:db/app}\nD_PASSWORD=${A:-$OTHER}\n",
        "connect(password=os.getenv(\"PW\"), host=os.getenv(\"HOST\", \"db1\"))",
    ]);
    check_marked(&[r#"{"password":"${PW:-«PASSWORD Wint3r-Otter»}","host":"${HOST:-db1}"}"#], mask);
}

#[test]
fn a_variable_with_a_secrets_name_keeps_its_sign() {
    check_texts(&[
        "DB_PASSWORD=${DB_PASSWORD:-«PASSWORD {a12}»}\n",
        ": \"${DB_PASSWORD:=«PASSWORD {a12}»}\"\n",
        "services:\n  db:\n    environment:\n      - POSTGRES_PASSWORD=${POSTGRES_PASSWORD:-«PASSWORD {a12}»}\n",
        "environment:\n  LOGIN: ${PW:-«PASSWORD Wint3r-Otter»}\n  KEY: \"${API_KEY-«SECRET {a20}»}\"\n",
        "psql postgres://app:${DB_PASSWORD:-«PASSWORD {a12}»}@db/crm",
        "run ${DB_PASSWORD:-${ROOT_PASSWORD:-«PASSWORD {a12}»}} now",
        "A=${DB_PASSWORD:?missing}\nB=${DB_PASSWORD:+set}\nC=${DB_PASSWORD:0:4}\nD=${DB_PASSWORD:-}\nE=${DB_PASSWORD:-$OTHER}\n",
    ]);
}

#[test]
fn a_password_that_a_command_reads_is_found() {
    check_texts(&[
        "echo \"root:«PASSWORD {a12}»\" | chpasswd",
        "echo root:«PASSWORD q7» | chpasswd",
        "useradd -m app -p «PASSWORD {a12}» && mkdir -p /srv/app",
        "RUN useradd app && echo 'app:«PASSWORD grey heron»' | sudo /usr/sbin/chpasswd -c SHA512 && echo root:«PASSWORD toor»|chpasswd\n",
        "RUN echo \"${USER:-app}:«PASSWORD a:b|{a9}»\" \\\n  | chpasswd\n",
        "runcmd:\n  - sh -c \"echo root:'«PASSWORD ${a11}»' | chpasswd\"\n",
        "os.system(\"echo \\\"root:«PASSWORD {a12}»\\\" | chpasswd\")",
        "echo \"root:${LOGIN:-«PASSWORD {a12}»}\" | chroot /mnt chpasswd",
        "chpasswd <<< 'u:«PASSWORD {a12}»'\nsudo chpasswd <<<\"v:«PASSWORD {a13}»\"\n",
        "chpasswd <<EOF\nroot:«PASSWORD {a12}»\napp:«PASSWORD {a13}»\nEOF\nhost:port\n",
        "cat <<'END' | sudo chpasswd\r\nroot:«PASSWORD {a12}»\r\nEND\r\n",
        "printf 'a:«PASSWORD {a12}»\\nb:«PASSWORD {a13}»\\n' | chpasswd",
        "printf '%s:%s\\n' root «PASSWORD {a12}» | chpasswd",
        "echo 'app:«PASSWORD {a12}»:1001:1001::/home/app:/bin/sh' | newusers",
        "#cloud-config\nchpasswd:\n  expire: false\n  list: |\n    root:«PASSWORD {a12}»\n    app:RANDOM\nruncmd:\n  - a:bcd\n",
        "echo «PASSWORD {a12}» | passwd --stdin app",
        "echo -e \"«PASSWORD {a12}»\\n«PASSWORD {a12}»\" | passwd app",
        "(echo «PASSWORD heron»; echo «PASSWORD heron») | smbpasswd -s -a app",
        "echo '«PASSWORD {a12}»' | sudo -S apt-get update",
        "echo «PASSWORD {a12}» | docker login -u app --password-stdin registry.example",
        "htpasswd -bc /etc/nginx/.htpasswd app «PASSWORD {a12}»\nhtpasswd -nbB -C 10 app '«PASSWORD {a13}»' > users\n",
        "openssl passwd -6 -salt abc «PASSWORD {a12}»",
        "net user app «PASSWORD Wint3r-Otter» /add",
    ]);
}

#[test]
fn other_input_of_commands_is_no_password() {
    check_texts(&[
        "echo \"root:$PW\" | chpasswd; echo \"$USER:${PASS}\" | chpasswd; echo \"app:$(cat /run/pw)\" | chpasswd",
        "echo user:password | chpasswd\necho \"{{ user }}:{{ secret }}\" | chpasswd\n",
        "run(\"echo root:\" + secret + \" | chpasswd\")",
        "echo 'app:x:1000:1000::/home/app:/bin/sh' | sudo tee -a /etc/passwd",
        "echo building; cat users.txt | chpasswd\necho hello | grep passwd\necho done || passwd app\n",
        "echo deb stable | sudo -u app tee list\necho stable | sudo -E tee list\n",
        "Run htpasswd -b to give it on the command line. The net user command adds accounts.",
    ]);
}

#[test]
fn the_users_of_a_cluster_or_a_machine_are_no_people() {
    check_texts(&[
        "apiVersion: v1\nkind: Config\ncontexts:\n- context:\n    cluster: prod\n    user: admin@cluster\n  name: admin@cluster\nusers:\n- name: admin@cluster\n  user:\n    token: «SECRET {a20}7»\n- name: minikube\n  user:\n    client-key: /home/app/client.key\n- name: gke_shop_europe-west1_main\n  user:\n    exec:\n      command: helper\n",
        "users:\n- name: admin@cluster\n  user:\n    client-key-data: «SECRET {a40}»\n",
        "users:\n- name: admin@cluster\n",
        "users:\n- name: kubernetes-admin\n  user: {{}}\n- name: admin@cluster\n  user: {{}}\n",
        "users:\n  - name: deploy\n    shell: /bin/bash\n  - name: «PERSON Marit Oldenkamp»\n    shell: /bin/sh\n",
        "users:\n  - name: «PERSON marit»\n    plan: gold\n",
    ]);
    check_marked(
        &[r#"{"users":[{"name":"docker-desktop","user":{}},{"name":"admin@cluster","user":{}}]}"#],
        mask,
    );
}

#[test]
fn a_persons_name_beside_a_postal_address_is_found() {
    check_texts(&[
        "name,address,city,zip\n«PERSON Marit Oldenkamp»,«LOCATION 12 Mill Lane»,«LOCATION Leeds»,«LOCATION 78750»\n",
        "name,address\n«PERSON Min Park»,«LOCATION 12 Mill Lane»\nCorner Bakery,«LOCATION 3 Oak Rd»\n«PERSON Piet van der Quill»,\n",
        "name,street\n«PERSON Ilse Hall»,«LOCATION 1 Elm Rd»\n«PERSON Quillon»,«LOCATION 2 Elm Rd»\n«PERSON TOBIAS RENNER»,«LOCATION 3 Elm Rd»\n",
        "[{'id': 1, 'name': '«PERSON Sean O’Driscoll»', 'address': '«LOCATION 12 Mill Lane»'}]",
        "INSERT INTO t (name, address) VALUES ('«PERSON Marit Oldenkamp»', '«LOCATION 12 Mill Lane»');",
        "Name: «PERSON Marit Oldenkamp»\nAddress: «LOCATION 12 Mill Lane»\n",
    ]);
    check_marked(
        &[r#"{"name":"«PERSON Marit Oldenkamp»","address":{"street":"«LOCATION 12 Mill Lane»"}}"#],
        mask,
    );
}

#[test]
fn the_name_of_a_place_beside_its_address_is_not_found() {
    check_texts(&[
        "name,address\nCorner Bakery,«LOCATION 1 Elm Rd»\nHotel Miramar,«LOCATION 2 Elm Rd»\nLeeds Office,«LOCATION 3 Elm Rd»\nTobias Renner,«LOCATION 4 Elm Rd»\n",
        "name,address\nRosa's Cantina,«LOCATION 1 Elm Rd»\n",
        "name,zip\nSan Remo,«LOCATION 18038»\n",
        "name,address,stars\nMaple Grove,«LOCATION 1 Elm Rd»,4\n",
        "INSERT INTO offices (name, address) VALUES ('Maple Grove', '«LOCATION 1 Elm Rd»');",
        "branches:\n  - name: Maple Grove\n    address: «LOCATION 1 Elm Rd»\n",
        "name,address\nGrey Heron,db1.example.org\nMaple Grove,«IP_ADDRESS 10.1.2.3»\n",
        "name,city\nGrey Heron,Leeds\n",
    ]);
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

#[test]
fn passwords_of_plans_forms_and_unescaped_urls_are_found() {
    check_texts(&[
        "  ~ resource \"x\" \"a\" {\n      ~ password = \"«PASSWORD {a12}»\" -> \"«PASSWORD {a13}»\"\n      ~ size     = \"s\" -> \"m\"\n    }\n",
        "~ db_password = null -> \"«PASSWORD {a13}»\" # forces replacement\n",
        "--b\r\nContent-Disposition: form-data; name=\"password\"\r\n\r\n«PASSWORD {a12}»\r\n--b--\r\n",
        "--b\nContent-Disposition: form-data; name=\"plan\"\n\ngold\n--b\nContent-Disposition: form-data; name=\"user[password]\"\n\
         Content-Type: text/plain\n\n«PASSWORD {a12}»\n--b\nContent-Disposition: form-data; name=\"pwd\"\n\n\n--b--\n",
        "postgres://app:«PASSWORD {a5}@{a6}/{a7}»@db.example.org/crm",
        "https://app:«PASSWORD {a12}»@registry/@scope/name https://app:«PASSWORD {a13}»@example.org/name@v2",
    ]);
}

#[test]
fn bindings_selectors_cursors_and_the_names_of_secrets_are_no_values() {
    check_texts(&[
        "<template>\n  <UserCard :last-name=\"userSurname\" />\n</template>\n<script setup>\nconst userSurname = ref(\"\");\n</script>\n",
        "const sel = { firstName: \"#fname\", password: \"#pass-input\" };\n",
        "const db = { password: \"«PASSWORD #GreyHeron»\" };\n",
        "ingress:\n  tlsSecret: web-tls-2024\n  jwtSecret: «SECRET web-jwt-2024»\n",
        "{\"nextForwardToken\":\"f/{d56}/s\",\"orderBy\":{\"lastName\":\"DESC\"}}",
        "import os\nSESSION_COOKIE = \"app_session\"\n",
    ]);
}

#[test]
fn the_parameters_of_a_failed_statement_have_their_columns() {
    check_texts(&[
        "[SQL: INSERT INTO c (seen, last_name, dob) VALUES (now(), ?, ?)]\n[parameters: ('«PERSON Quigley»', '«DATE_OF_BIRTH 1981-03-04»')]",
        "[SQL: INSERT INTO c (plan, last_name) VALUES (%s, %s)]\n[parameters: [(None, '«PERSON Quigley»'), ('Gold', \"«PERSON O'Neil»\")]]",
        "[SQL: UPDATE c SET plan=?, last_name=? WHERE c.id = ?]\n[parameters: ('Gold', '«PERSON Quigley»', 7)]",
    ]);
}

#[test]
fn a_row_with_another_delimiter_is_read_by_its_header() {
    check_texts(&[
        "id\tlast_name\tplan\n1\t«PERSON Pruitt»\tgold\n2    «PERSON Quigley»    free\n3\t«PERSON Trew»\tfree\n",
        "id,last_name,dob\n1,«PERSON Quigley»,\n2;«PERSON Pruitt»;«DATE_OF_BIRTH 1982-03-04»\n",
        "Apellido;Tfno.\n«PERSON Ruiz»;«PHONE_NUMBER 612 345 678»\n",
    ]);
}

#[test]
fn a_makefile_sets_a_secret_and_a_validator_only_describes_one() {
    check_texts(&[
        "DB_PASSWORD := «PASSWORD Xk7mQ2vLp9»\nREDIS_PASSWORD := $(shell cat pw)\n",
        "SENHA_BANCO=«PASSWORD Xk7mQ2vLp9»\n",
        "password: required|min:8|confirmed\nphone: nullable|digits:10\n",
    ]);
}

#[test]
fn the_secrets_of_a_deployment_are_found_and_their_names_are_not() {
    check_texts(&[
        "DB_PWD_RO=«PASSWORD Ro9Pw2xqLm»\nREDIS_URL=rediss://«PASSWORD R3disOnlyPw9Zq2»@cache:6380\nDB=mysql://ShopReader2024@db\n",
        "annotations:\n  nginx.ingress.kubernetes.io/auth-secret: basic-auth\n",
        "DB_SECRET = \"projects/123456/secrets/db-password/versions/3\"\n",
        "SELECT * FROM users WHERE first_name LIKE '«PERSON %Sunniva%»' OR last_name LIKE '%LastName%';",
    ]);
}

#[test]
fn lock_files_manifests_and_tables_about_fields_have_no_findings() {
    check_texts(&[
        "<assemblyIdentity name=\"Newtonsoft.Json\" publicKeyToken=\"30ad4fe6b2a6aeed\" culture=\"neutral\" />",
        "dependencies:\n  '@inquirer/password': 4.0.2(@types/node@22.10.1)\n",
        "dependencies:\n  \"@octokit/auth-token\": \"npm:^5.0.0\"\n  \"@types/passport\": \"npm:^1.0.17\"\n",
        "const colors = { phone: \"#25D366\" };",
        "const errors = { lastName: \"Max 50 chars\" };",
        "| Field | Owner | Retention |\n|---|---|---|\n| last_name | Sales | 2 years |\n| phone | Support | 90 days |",
        "field,Admin,Support,Agent\nlast_name,Edit,View,Masked\ndate_of_birth,Edit,View,Masked\nemail,Edit,Edit,View",
    ]);
}

#[test]
fn the_outcome_of_a_check_is_no_name() {
    check_texts(&[
        "test_last_name: FAILED\ntest_login: FAILED\ntest_cart: PASSED\n",
        "Error reading last_name: Timeout\nerror fetching password: Unauthorized\n",
        r#"{"checks":{"first_name":"MATCH","last_name":"MISMATCH"}}"#,
    ]);
}

#[test]
fn a_programs_maps_of_fields_have_no_findings() {
    check_texts(&[
        "FIELDS = {\"last_name\": \"Last_Name__c\"}\nSELECTORS = {\"first_name\": \"#fname\"}\nPATTERNS = {\"last_name\": \"[A-Z][a-z]+\"}\n\
         AUTOCOMPLETE = {\"password\": \"current-password\"}\n",
    ]);
}

#[test]
fn a_change_that_follows_a_fields_name_is_no_value() {
    check_texts(&[
        "- Last name: Allow apostrophes\n- Password: Require 12 characters\n- Address: Add second line\n",
    ]);
}

#[test]
fn what_a_file_says_about_its_fields_is_no_value() {
    check_texts(&[
        "field,last_checked\ndob,2026-11-02\nphone,2026-11-02\n",
        "field,source\nfirst_name,Salesforce\nlast_name,Salesforce\n",
        "classification:\n  first_name: Confidential\n  last_name: Confidential\n",
        "const masks = { phone: '(000) 000-0000', cardNumber: '0000 0000 0000 0000' };",
        ":root { --address: #123456; }",
    ]);
}
