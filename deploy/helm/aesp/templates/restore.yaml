{{- define "aesp.restoreLabels" -}}
app.kubernetes.io/name: aesp-restore
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "aesp.restorePod" -}}
{{- $restore := .Values.restore -}}
metadata:
  labels: {{ merge (include "aesp.restoreLabels" . | fromYaml) .Values.podLabels | toJson }}
  annotations: {{ merge (dict "checksum/config" (include "aesp.config" . | sha256sum)) .Values.podAnnotations | toJson }}
spec:
  {{- include "aesp.pod" . | nindent 2 }}
  restartPolicy: Never
  serviceAccountName: {{ include "aesp.name" . }}
  automountServiceAccountToken: {{ .Values.serviceAccount.mountToken }}
  affinity:
    {{- with (.Values.affinity).nodeAffinity }}
    nodeAffinity: {{ toJson . }}
    {{- end }}
    # All machines have one value of this key. So the restore waits until every node has exited, and none starts while it runs.
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/os
          labelSelector: {matchLabels: {{ include "aesp.selector" . | fromYaml | toJson }}}
  {{- with include "aesp.initContainers" . | trim }}
  initContainers: {{- . | nindent 4 }}
  {{- end }}
  containers:
    - name: restore
      {{- if $restore.file }}
      args: [store, import, --file, {{ quote $restore.file }}]
      {{- else if $restore.adopt }}
      args:
        - store
        - adopt
        {{- if ($restore.laterSecret).name }}
        - --later=env:LATER_URL
        {{- end }}
        {{- if $restore.noVerify }}
        - --no-verify
        {{- end }}
      {{- else if include "aesp.foundationdb" . }}
      args: [restore, --at, {{ quote $restore.at }}, --prefix, {{ quote $restore.into }}]
      {{- else }}
      args: [restore, --at, {{ quote $restore.at }}, --into, /var/lib/aesp-store/{{ $restore.into }}]
      {{- end }}
      {{- include "aesp.node" . | nindent 6 }}
  volumes: {{- include "aesp.volumes" . | nindent 4 }}
{{- end }}

{{- if and (or ((.Values.restore).laterSecret).name (.Values.restore).noVerify) (not .Values.restore.adopt) }}
  {{- fail "restore.laterSecret and restore.noVerify have no effect without restore.adopt" }}
{{- end }}
{{- if include "aesp.restoring" . }}
{{- if gt (list .Values.restore.at .Values.restore.file .Values.restore.adopt | compact | len) 1 }}
  {{- fail "set only one of restore.at, restore.file and restore.adopt" }}
{{- end }}
{{- if include "aesp.postgresql" . }}
  {{- if .Values.restore.at }}{{ fail "restore the database with PostgreSQL's tools, and set restore.adopt instead of restore.at" }}{{ end }}
  {{- if .Values.restore.into }}{{ fail "restore.into has no effect on PostgreSQL, where the URL names the store" }}{{ end }}
{{- else }}
  {{- if .Values.restore.adopt }}{{ fail "restore.adopt is for PostgreSQL: set postgresql.urlSecret.name, or use restore.at" }}{{ end }}
  {{- if not .Values.restore.into }}{{ fail "a restore needs restore.into, the name of the new store" }}{{ end }}
  {{- if and .Values.restore.at (not (.Values.config.backup).target) }}
    {{- fail "restore.at needs config.backup.target, the backup to restore from" }}
  {{- end }}
  {{- $first := empty (include "aesp.foundationdb" .) | ternary "store" (dig "store" "fdb" "prefix" "aesp" .Values.config) }}
  {{- $current := .Values.storeName | default (ternary $first "" .Release.IsUpgrade) }}
  {{- if eq .Values.restore.into $current }}
    {{- fail (printf "restore.into must name a new store, but %s is the one in use (storeName): choose another name" $current) }}
  {{- end }}
{{- end }}
{{- $pod := include "aesp.restorePod" . }}
apiVersion: batch/v1
kind: Job
metadata:
  # A Job can't be changed, so other values make another.
  name: {{ include "aesp.name" . }}-restore-{{ sha256sum $pod | trunc 8 }}
  labels: {{- include "aesp.restoreLabels" . | nindent 4 }}
spec:
  backoffLimit: 0
  template: {{- $pod | nindent 4 }}
{{- else if (.Values.restore).into }}
  {{- fail "restore.into has no effect without restore.at or restore.file; after a restore, set storeName instead" }}
{{- end }}
