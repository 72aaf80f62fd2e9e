{{- $name := include "aesp.name" . }}
{{- $clustered := include "aesp.clustered" . }}
{{- if and (not $clustered) (or (gt (int .Values.replicas) 1) .Values.autoscaling.enabled) }}
  {{- fail "LMDB serves one replica: for more, or for autoscaling, set postgresql.urlSecret.name or foundationdb.clusterFile" }}
{{- end }}
{{- if and (include "aesp.postgresql" .) (include "aesp.foundationdb" .) }}
  {{- fail "set only one of postgresql and foundationdb" }}
{{- end }}
{{- if and ((.Values.postgresql).urlSecret).name (dig "store" "path" "" .Values.config) }}
  {{- fail "set only one of postgresql.urlSecret and config.store.path" }}
{{- end }}
{{- if regexMatch "^postgres(ql)?://([^/@]*:[^/@]*@|.*[?&]password=)" (dig "store" "path" "" .Values.config) }}
  {{- fail "config.store.path goes into a ConfigMap: put a URL with a password into a Secret, and set postgresql.urlSecret.name" }}
{{- end }}
{{- if and .Values.foundationdb.clusterFile .Values.foundationdb.clusterFileConfigMap }}
  {{- fail "set only one of foundationdb.clusterFile and foundationdb.clusterFileConfigMap" }}
{{- end }}
{{- if and .Values.foundationdb.externalClientImages (not (include "aesp.foundationdb" .)) }}
  {{- fail "foundationdb.externalClientImages has no effect without foundationdb.clusterFile" }}
{{- end }}
{{- if and (.Values.names).image (dig "privacy" "names_endpoint" "" .Values.config) }}
  {{- fail "set only one of names.image and config.privacy.names_endpoint" }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "aesp.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  {{- if include "aesp.restoring" . }}
  replicas: 0
  {{- else if not .Values.autoscaling.enabled }}
  replicas: {{ .Values.replicas }}
  {{- end }}
  # A pod that can't start must not keep the others from being replaced. Updates still go one by one.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{- include "aesp.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- merge (include "aesp.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations: {{- merge (dict "checksum/config" (include "aesp.config" . | sha256sum)) .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      {{- include "aesp.pod" . | nindent 6 }}
      {{- include "aesp.spread" (include "aesp.selector" .) | nindent 6 }}
      affinity: {{ .Values.affinity | default dict | toJson }}
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: {{ .Values.serviceAccount.mountToken }}
      # Running calls may take drain_seconds; the other steps of a shutdown take less than 60 s.
      terminationGracePeriodSeconds: {{ add .Values.preStopSeconds (dig "limits" "drain_seconds" 300 .Values.config) 60 }}
      {{- with include "aesp.nodeInitContainers" . | trim }}
      initContainers: {{- . | nindent 8 }}
      {{- end }}
      containers:
        - name: aesp
          args: [node]
          {{- include "aesp.node" . | nindent 10 }}
          ports:
            - {name: grpc, containerPort: 9443}
            - {name: https, containerPort: 8443}
            - {name: metrics, containerPort: 9100}
            {{- if $clustered }}
            - {name: peers, containerPort: 9444}
            - {name: gossip, containerPort: 9444, protocol: UDP}
            {{- end }}
          startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 300}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, timeoutSeconds: 3, failureThreshold: 2}
          livenessProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          {{- with .Values.preStopSeconds }}
          lifecycle: {preStop: {sleep: {seconds: {{ . }}}}}
          {{- end }}
      volumes: {{- include "aesp.volumes" . | nindent 8 }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "aesp.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
{{- if not (or $clustered .Values.persistence.existingClaim) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels: {{- include "aesp.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: {{ .Values.persistence.size }}}}
  {{- with .Values.persistence.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
{{- end }}
