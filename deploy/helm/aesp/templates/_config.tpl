{{/* The nodes' aesp.toml. What differs between pods is in their environment. */}}
{{- define "aesp.config" -}}
{{- $config := include "aesp.ownConfig" . | fromYaml }}
{{- $config = mergeOverwrite $config (deepCopy .Values.config) }}
{{- with .Values.storeName }}
  {{- if include "aesp.postgresql" $ }}
    {{- fail "storeName has no effect on PostgreSQL, where the URL names the store" }}
  {{- else if include "aesp.foundationdb" $ }}
    {{- $_ := set $config.store.fdb "prefix" . }}
  {{- else }}
    {{- $_ := set $config.store "path" (printf "lmdb:/var/lib/aesp-store/%s" .) }}
  {{- end }}
{{- end }}
{{- if and (include "aesp.foundationdb" .) $config.backup }}
  {{- if and (not (dig "fdb" "drill_cluster" "" $config.backup)) (ne (dig "drill_hours" "" $config.backup | toString) "0") }}
    {{- fail "drills on FoundationDB need a scratch cluster: set config.backup.fdb.drill_cluster to its cluster file in volumeMounts, or config.backup.drill_hours to 0" }}
  {{- end }}
{{- end }}
{{- if and (include "aesp.postgresql" .) (omit ($config.backup | default dict) "drill_hours") }}
  {{- fail "config.backup takes only drill_hours on PostgreSQL, whose own tools back it up" }}
{{- end }}
{{- include "aesp.integers" $config }}
{{- toToml $config }}
{{- end }}

{{- define "aesp.ownConfig" -}}
{{- $hosts := include "aesp.hosts" . | splitList "," }}
node: {data_dir: /var/lib/aesp}
listen: {grpc: "0.0.0.0:9443", https: "0.0.0.0:8443", metrics: "0.0.0.0:9100"}
mcp: {hosts: {{ toJson $hosts }}}
tokens:
  issuer: https://{{ or .Values.ingress.host .Values.gateway.httpsHost (printf "%s:8443" (first .Values.hosts | default (include "aesp.service" .))) }}
{{- if include "aesp.keyFile" . }}
keys: {master_key_file: /etc/aesp/master-key/master.key}
{{- end }}
{{- if .Values.certManager.issuer }}
tls: {certificate: /etc/aesp/tls/tls.crt, key: /etc/aesp/tls/tls.key, client_ca: /etc/aesp/tls/ca.crt}
{{- else }}
tls: {client_ca: /etc/aesp/ca/ca.pem}
pki: {issuer: authority, authority_dir: /etc/aesp/ca, names: {{ toJson $hosts }}}
{{- end }}
{{- if include "aesp.clustered" . }}
cluster: {secret_file: /etc/aesp/cluster/cluster.secret}
{{- end }}
{{- if include "aesp.foundationdb" . }}
store:
  path: fdb:/var/lib/foundationdb/fdb.cluster
  fdb:
    library: /var/lib/foundationdb/libfdb_c.so
    {{- if .Values.foundationdb.externalClientImages }}
    external_client_directory: /var/lib/external-clients
    {{- end }}
{{- if .Values.config.backup }}
backup:
  fdb: {programs: /var/lib/foundationdb, agent: /var/lib/foundationdb/backup_agent}
{{- end }}
{{- else if not (include "aesp.postgresql" .) }}
store: {path: "lmdb:/var/lib/aesp-store/store"}
{{- if .Values.config.backup }}
backup: {scratch_dir: /var/lib/aesp/drill}
{{- end }}
{{- end }}
{{- if (.Values.names).image }}
privacy: {names_endpoint: "http://127.0.0.1:5002"}
{{- end }}
{{- end }}

{{/* Helm reads every number as a float, which TOML distinguishes from an integer. Changes the whole ones of a map in place. */}}
{{- define "aesp.integers" -}}
{{- range $key, $value := . }}
  {{- if kindIs "map" $value }}
    {{- include "aesp.integers" $value }}
  {{- else if kindIs "slice" $value }}
    {{- range $value }}{{ if kindIs "map" . }}{{ include "aesp.integers" . }}{{ end }}{{ end }}
  {{- else if and (kindIs "float64" $value) (eq (floor $value) $value) }}
    {{- $_ := set $ $key (int64 $value) }}
  {{- end }}
{{- end }}
{{- end }}
