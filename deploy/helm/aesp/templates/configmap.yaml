{{- $name := include "aesp.name" . }}
{{- $store := (.Values.restore).into | default .Values.storeName | default "" }}
{{- $before := lookup "v1" "ConfigMap" .Release.Namespace $name | dig "metadata" "annotations" "aesp/store" "" }}
{{- if and $before (not $store) (not (include "aesp.postgresql" .)) }}
  {{- $first := empty (include "aesp.foundationdb" .) | ternary "store" (dig "store" "fdb" "prefix" "aesp" .Values.config) }}
  {{- fail (printf "this release was restored: set storeName to %s, or to %s to go back to its first store" $before $first) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "aesp.labels" . | nindent 4 }}
  annotations: {aesp/store: {{ quote $store }}}
data:
  aesp.toml: | {{- include "aesp.config" . | nindent 4 }}
  {{- with .Values.foundationdb.clusterFile }}
  cluster-file: {{ trim . | quote }}
  {{- end }}
