# Three nodes on a PostgreSQL database that you supply (docs/operations/kubernetes.md#compose).
# The secret file has one line: POSTGRES_URL='postgres://USER:PASSWORD@HOST/DATABASE'
#   docker compose -f deploy/compose.postgresql.yaml --env-file SECRET_FILE run --rm init     # once: prints the administrator's API key
#   docker compose -f deploy/compose.postgresql.yaml --env-file SECRET_FILE up -d
name: aesp-postgresql

x-store: &store
  AESP_STORE__PATH: ${POSTGRES_URL:?set it to the URL of the database}

x-aesp: &aesp
  image: localhost/aesp:0.3.0
  build: {context: .., dockerfile: deploy/Containerfile}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: [/tmp]
  volumes: ["data:/var/lib/aesp"]
  # The name of this machine in the URL.
  extra_hosts: ["host.docker.internal:host-gateway"]

x-node: &node
  <<: *aesp
  restart: unless-stopped
  # limits.drain_seconds, and a minute for the other steps of a shutdown.
  stop_grace_period: 360s

services:
  init:
    <<: *aesp
    profiles: [init]
    environment: *store
    command:
      - init
      - --listen-grpc=0.0.0.0:9443
      - --listen-https=0.0.0.0:8443
      - --listen-metrics=0.0.0.0:9100
      - --set=listen.peers=0.0.0.0:9444
      - --set=cluster.secret_file=cluster.secret
      - --set=cluster.advertise=n1:9444
      - --set=pki.issuer=authority
      - --set=pki.names=localhost,127.0.0.1,n1,n2,n3

  n1:
    <<: *node
    environment: {<<: *store, AESP_NODE__NAME: n1, AESP_CLUSTER__ADVERTISE: "n1:9444"}
    ports: ["127.0.0.1:9443:9443", "127.0.0.1:8443:8443"]
  n2:
    <<: *node
    environment: {<<: *store, AESP_NODE__NAME: n2, AESP_CLUSTER__ADVERTISE: "n2:9444"}
    ports: ["127.0.0.1:9543:9443", "127.0.0.1:8543:8443"]
  n3:
    <<: *node
    environment: {<<: *store, AESP_NODE__NAME: n3, AESP_CLUSTER__ADVERTISE: "n3:9444"}
    ports: ["127.0.0.1:9643:9443", "127.0.0.1:8643:8443"]

volumes: {data: {}}
