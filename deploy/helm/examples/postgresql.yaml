# Three replicas on PostgreSQL. CloudNativePG writes this Secret for a cluster named aesp-db; any Secret with a URL works.
replicas: 3
postgresql:
  urlSecret: {name: aesp-db-app, key: uri}
config:
  # Alerts if no restore drill is recorded for so long.
  backup: {drill_hours: 720}
