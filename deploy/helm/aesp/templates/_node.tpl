{{/* What the containers that run with the nodes' configuration have in common. */}}
{{- define "aesp.node" -}}
image: {{ include "aesp.image" . | quote }}
{{ include "aesp.container" . }}
resources: {{ toJson .Values.resources }}
env:
  - {name: AESP_CONFIG, value: /etc/aesp/config/aesp.toml}
  - {name: AESP_NODE__NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  {{- if include "aesp.clustered" . }}
  - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
  - {name: AESP_LISTEN__PEERS, value: "$(POD_IP):9444"}
  {{- end }}
  {{- if ((.Values.postgresql).urlSecret).name }}
  - {name: AESP_STORE__PATH, valueFrom: {{ include "aesp.urlFrom" .Values.postgresql.urlSecret }}}
  {{- end }}
  {{- if ((.Values.restore).laterSecret).name }}
  - {name: LATER_URL, valueFrom: {{ include "aesp.urlFrom" .Values.restore.laterSecret }}}
  {{- end }}
  {{- if and (.Values.restore).file (not (include "aesp.postgresql" .)) }}
  {{- if include "aesp.foundationdb" . }}
  - {name: AESP_STORE__FDB__PREFIX, value: {{ quote .Values.restore.into }}}
  {{- else }}
  - {name: AESP_STORE__PATH, value: "lmdb:/var/lib/aesp-store/{{ .Values.restore.into }}"}
  {{- end }}
  {{- end }}
  {{- range .Values.env }}
  - {{ toJson . }}
  {{- end }}
volumeMounts:
  - {name: config, mountPath: /etc/aesp/config}
  - {name: data, mountPath: /var/lib/aesp}
  - {name: tmp, mountPath: /tmp}
  - {name: certificates, mountPath: /etc/aesp/{{ empty .Values.certManager.issuer | ternary "ca" "tls" }}, readOnly: true}
  {{- if include "aesp.keyFile" . }}
  - {name: master-key, mountPath: /etc/aesp/master-key}
  {{- end }}
  {{- if include "aesp.clustered" . }}
  - {name: cluster, mountPath: /etc/aesp/cluster}
  {{- else }}
  - {name: store, mountPath: /var/lib/aesp-store}
  {{- end }}
  {{- if include "aesp.foundationdb" . }}
  - {name: foundationdb, mountPath: /var/lib/foundationdb}
  {{- if .Values.foundationdb.externalClientImages }}
  - {name: external-clients, mountPath: /var/lib/external-clients}
  {{- end }}
  {{- end }}
  {{- range .Values.volumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* What must run before such a container. */}}
{{- define "aesp.initContainers" -}}
{{- if include "aesp.foundationdb" . }}
# The library rewrites the cluster file when coordinators change, so it gets a copy.
- name: foundationdb
  image: {{ quote .Values.foundationdb.image }}
  {{- include "aesp.container" . | nindent 2 }}
  resources: {{ toJson .Values.resources }}
  command:
    - cp
    - --dereference
    - --remove-destination
    - --target-directory=/var/lib/foundationdb
    - /etc/aesp/foundationdb/fdb.cluster
    - /usr/lib/libfdb_c.so
    {{- if .Values.config.backup }}
    - /usr/bin/fdbbackup
    - /usr/bin/fdbrestore
    - /usr/bin/backup_agent
    {{- end }}
  volumeMounts:
    - {name: cluster-file, mountPath: /etc/aesp/foundationdb}
    - {name: foundationdb, mountPath: /var/lib/foundationdb}
{{- range $at, $image := .Values.foundationdb.externalClientImages }}
- name: external-client-{{ $at }}
  image: {{ quote $image }}
  {{- include "aesp.container" $ | nindent 2 }}
  resources: {{ toJson $.Values.resources }}
  command: [cp, --dereference, --remove-destination, /usr/lib/libfdb_c.so, /var/lib/external-clients/libfdb_c_{{ $at }}.so]
  volumeMounts:
    - {name: external-clients, mountPath: /var/lib/external-clients}
{{- end }}
{{- end }}
{{- range .Values.sidecars }}
- {{ include "aesp.sidecar" . }}
{{- end }}
{{- range .Values.initContainers }}
- {{ include "aesp.addedContainer" . }}
{{- end }}
{{- end }}

{{/* What must run before a node. */}}
{{- define "aesp.nodeInitContainers" -}}
{{- include "aesp.initContainers" . }}
{{- /* A named store comes from a restore. If it is missing, no empty one may take its place. */}}
{{- if not .Values.storeName }}
- name: store
  args: [store, init, --admin-identity, admin.{{ include "aesp.identities" . }}]
  {{- include "aesp.node" . | nindent 2 }}
{{- end }}
{{- if (.Values.names).image }}
- name: names
  image: {{ quote .Values.names.image }}
  {{- include "aesp.container" . | nindent 2 }}
  restartPolicy: Always
  args: {{ concat (list "--listen" "127.0.0.1:5002") (.Values.names.args | default list) | toJson }}
  resources: {{ .Values.names.resources | default dict | toJson }}
  env:
    - {name: OMP_NUM_THREADS, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}
  volumeMounts:
    - {name: names-tmp, mountPath: /tmp}
    {{- range .Values.names.volumeMounts }}
    - {{ toJson . }}
    {{- end }}
  # The kubelet can't reach the pod's loopback address.
  startupProbe:
    exec: {command: [python3, -c, "import urllib.request; urllib.request.urlopen('http://127.0.0.1:5002/health')"]}
    periodSeconds: 2
    timeoutSeconds: 10
    failureThreshold: 300
{{- end }}
{{- end }}

{{- define "aesp.volumes" -}}
{{- $name := include "aesp.name" . -}}
- {name: config, configMap: {name: {{ $name }}}}
- {name: data, emptyDir: {}}
- {name: tmp, emptyDir: {}}
{{- if (.Values.names).image }}
- {name: names-tmp, emptyDir: {}}
{{- end }}
- name: certificates
  {{- with .Values.certManager.issuer }}
  csi:
    driver: csi.cert-manager.io
    readOnly: true
    volumeAttributes:
      csi.cert-manager.io/issuer-name: {{ quote . }}
      csi.cert-manager.io/issuer-kind: {{ quote $.Values.certManager.issuerKind }}
      csi.cert-manager.io/issuer-group: {{ quote $.Values.certManager.issuerGroup }}
      csi.cert-manager.io/uri-sans: spiffe://{{ dig "cluster" "trust_domain" "aesp.local" $.Values.config }}/node/${POD_NAME}
      csi.cert-manager.io/dns-names: {{ include "aesp.hosts" $ }}
      csi.cert-manager.io/key-usages: digital signature,server auth,client auth
      {{- with (include "aesp.podSecurityContext" $ | fromJson).fsGroup }}
      csi.cert-manager.io/fs-group: {{ int64 . | quote }}
      {{- end }}
  {{- else }}
  secret: {secretName: {{ $name }}-ca, defaultMode: 288} # 0440
  {{- end }}
{{- if include "aesp.keyFile" . }}
- {name: master-key, secret: {secretName: {{ $name }}-master-key, defaultMode: 288}}
{{- end }}
{{- if include "aesp.clustered" . }}
- {name: cluster, secret: {secretName: {{ $name }}-cluster, defaultMode: 288}}
{{- else }}
# One claim instead of one for each pod: a second pod must fail, and not become another Host behind the same Service.
- {name: store, persistentVolumeClaim: {claimName: {{ .Values.persistence.existingClaim | default $name }}}}
{{- end }}
{{- if include "aesp.foundationdb" . }}
- {name: foundationdb, emptyDir: {}}
{{- if .Values.foundationdb.externalClientImages }}
- {name: external-clients, emptyDir: {}}
{{- end }}
- name: cluster-file
  configMap:
    name: {{ .Values.foundationdb.clusterFileConfigMap | default $name }}
    items: [{key: cluster-file, path: fdb.cluster}]
{{- end }}
{{- range .Values.volumes }}
- {{ toJson . }}
{{- end }}
{{- end }}
