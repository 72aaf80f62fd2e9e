{{/* Short enough that the name of a StatefulSet's revision fits into a label. */}}
{{- define "aesp.name" -}}
{{ contains "aesp" .Release.Name | ternary .Release.Name (printf "%s-aesp" .Release.Name) | trunc 45 | trimSuffix "-" }}
{{- end }}

{{- define "aesp.selector" -}}
app.kubernetes.io/name: aesp
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "aesp.labels" -}}
{{ include "aesp.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "aesp.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{- define "aesp.service" -}}
{{ include "aesp.name" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{/* The identity of a client certificate is this domain below `admin` or `NAME.bridge`. */}}
{{- define "aesp.identities" -}}
{{ include "aesp.name" . }}.{{ .Release.Namespace }}.aesp.internal
{{- end }}

{{/* Every name by which clients reach the Host, separated by commas. localhost is for `kubectl port-forward`. */}}
{{- define "aesp.hosts" -}}
{{- $name := include "aesp.name" . }}
{{- $service := include "aesp.service" . }}
{{- $inside := list $service (printf "%s.%s" $service .Values.clusterDomain) (printf "%s.%s" $name .Release.Namespace) $name "localhost" }}
{{- concat (list .Values.ingress.host .Values.gateway.httpsHost .Values.gateway.grpcHost) .Values.hosts $inside | compact | uniq | join "," }}
{{- end }}

{{/* Not empty if the store is FoundationDB. */}}
{{- define "aesp.foundationdb" -}}
{{ if or .Values.foundationdb.clusterFile .Values.foundationdb.clusterFileConfigMap }}true{{ end }}
{{- end }}

{{/* Not empty if the store is PostgreSQL. */}}
{{- define "aesp.postgresql" -}}
{{ if or ((.Values.postgresql).urlSecret).name (regexMatch "^postgres(ql)?://" (dig "store" "path" "" .Values.config)) }}true{{ end }}
{{- end }}

{{/* Not empty if the store can serve several replicas. */}}
{{- define "aesp.clustered" -}}
{{ or (include "aesp.postgresql" .) (include "aesp.foundationdb" .) }}
{{- end }}

{{/* Takes the name and key of a Secret with a URL, and gives a variable's valueFrom. */}}
{{- define "aesp.urlFrom" -}}
{secretKeyRef: {name: {{ quote .name }}, key: {{ .key | default "uri" | quote }}}}
{{- end }}

{{/* Not empty if the master key is a file. */}}
{{- define "aesp.keyFile" -}}
{{ if eq (dig "keys" "provider" "file" .Values.config) "file" }}true{{ end }}
{{- end }}

{{/* Not empty while the nodes are stopped for a restore. */}}
{{- define "aesp.restoring" -}}
{{ if or (.Values.restore).at (.Values.restore).file (.Values.restore).adopt }}true{{ end }}
{{- end }}
