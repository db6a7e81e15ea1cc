{{- /*
SPDX-License-Identifier: MIT
Copyright (c) the renclave authors
*/ -}}

{{- define "renclave.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 40 | trimSuffix "-" -}}
{{- end -}}

{{- /* At most 52 characters: a StatefulSet appends a hash to its name for a label, which has at most 63. */ -}}
{{- define "renclave.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 43 | trimSuffix "-" -}}
{{- else if contains (include "renclave.name" .) .Release.Name -}}
{{- .Release.Name | trunc 43 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" .Release.Name (include "renclave.name" .) | trunc 43 | trimSuffix "-" -}}
{{- end -}}
{{- end -}}

{{- define "renclave.headless" -}}
{{- include "renclave.fullname" . -}}-headless
{{- end -}}

{{- define "renclave.tokens" -}}
{{- include "renclave.fullname" . -}}-tokens
{{- end -}}

{{- /* The names of the running set's volumes or claims, each in brackets. Empty without a set or a cluster. */ -}}
{{- define "renclave.liveVolumes" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "renclave.fullname" .) -}}
{{- range .spec.template.spec.volumes }}[{{ .name }}]{{ end -}}
{{- range .spec.volumeClaimTemplates }}[{{ .metadata.name }}]{{ end -}}
{{- end -}}
{{- end -}}

{{- /* Empty unless the running release has an audit log. This also works while its set is deleted. */ -}}
{{- define "renclave.hasLiveAuditLog" -}}
{{- $settings := lookup "v1" "ConfigMap" .Release.Namespace (include "renclave.fullname" .) -}}
{{- with include "renclave.liveVolumes" . -}}
{{- if contains "[audit]" . }}yes{{ end -}}
{{- else -}}
{{- if ($settings.data).AUDIT_FILE }}yes{{ end -}}
{{- end -}}
{{- end -}}

{{- /*
Empty if the gateways have no volume for an audit log. "helm template" always claims to install, but can list nothing,
so "auto" adds no volume there: it may be rendering a release that exists.
*/ -}}
{{- define "renclave.audited" -}}
{{- $enabled := toString (.Values.audit).enabled -}}
{{- if ne $enabled "auto" -}}
{{- if eq $enabled "true" }}yes{{ end -}}
{{- else if or (eq .Values.mode "server") (include "renclave.hasLiveAuditLog" .) -}}
yes
{{- else if and .Release.IsInstall (not (include "renclave.liveVolumes" .)) -}}
{{- if lookup "v1" "Secret" .Release.Namespace "" }}yes{{ end -}}
{{- end -}}
{{- end -}}

{{- /* Kubernetes would refuse the set, but only after Helm has changed the settings of the running pods. */ -}}
{{- define "renclave.requireSameClaims" -}}
{{- $live := include "renclave.liveVolumes" . -}}
{{- if and $live (ne (contains "[audit]" $live) (eq (include "renclave.audited" .) "yes")) -}}
{{- fail "Kubernetes can't add or remove volumes on a running StatefulSet: keep audit.enabled as it was, or follow \"Add the volumes to a release\" in docs/operating/kubernetes.md" -}}
{{- end -}}
{{- end -}}

{{- /* Copies of the peers' logs get at most half of a volume. Empty if the gateway's default of 1024 MiB fits. */ -}}
{{- define "renclave.copyQuota" -}}
{{- $peers := sub (int .Values.replicas) 1 -}}
{{- if and $peers (include "renclave.audited" .) (not (.Values.settings).AUDIT_COPY_QUOTA_MB) -}}
{{- $size := .Values.audit.size -}}
{{- $megabytes := mul (regexFind "^[0-9]+" $size) (ternary 1000 1 (contains "G" $size)) -}}
{{- $quota := div $megabytes (mul 2 $peers) -}}
{{- if lt $quota 1024 }}{{ $quota }}{{ end -}}
{{- end -}}
{{- end -}}

{{- /* Empty if the gateways demand no token. After --reuse-values, the value can be missing. */ -}}
{{- define "renclave.locked" -}}
{{- if ne (default "auto" .Values.tokens) "auto" -}}
{{- if ne .Values.tokens "none" }}yes{{ end -}}
{{- else if or .Release.IsInstall (contains "[tokens]" (include "renclave.liveVolumes" .)) -}}
yes
{{- else if lookup "v1" "Secret" .Release.Namespace (include "renclave.tokens" .) -}}
yes
{{- end -}}
{{- end -}}

{{- define "renclave.selector" -}}
app.kubernetes.io/name: {{ include "renclave.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "renclave.labels" -}}
{{ include "renclave.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
{{- end -}}

{{- define "renclave.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{- default (include "renclave.fullname" .) .Values.serviceAccount.name -}}
{{- else -}}
{{- default "default" .Values.serviceAccount.name -}}
{{- end -}}
{{- end -}}

{{- define "renclave.image" -}}
{{- if .Values.image.digest -}}
{{- printf "%s@%s" .Values.image.repository .Values.image.digest -}}
{{- else -}}
{{- printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) -}}
{{- end -}}
{{- end -}}

{{- define "renclave.claim" -}}
- metadata:
    name: {{ .name }}
  spec:
    accessModes: [ReadWriteOnce]
    {{- with .values.storageClass }}
    storageClassName: {{ . | quote }}
    {{- end }}
    resources:
      requests:
        storage: {{ .values.size | quote }}
{{- end -}}

{{- define "renclave.requireServerValues" -}}
{{- if not .Values.server -}}
{{- fail "server mode requires the server.* values: use --values, not --reuse-values" -}}
{{- else if not (include "renclave.audited" .) -}}
{{- fail "server mode can't sign without an audit log: set audit.enabled=true" -}}
{{- else if not (include "renclave.locked" .) -}}
{{- fail "server mode requires tokens: set tokens=create or tokens=existing" -}}
{{- else if .Values.developmentRoot.existingSecret -}}
{{- fail "in server mode, each instance has its own root: remove developmentRoot" -}}
{{- else if not (or (.Values.tls).existingSecret (.Values.tls).allowPlaintext) -}}
{{- /* A release that runs without TLS already may continue. */ -}}
{{- $live := include "renclave.liveVolumes" . -}}
{{- if or (not $live) (contains "[tls]" $live) -}}
{{- fail "server mode requires TLS, or tokens cross the network unencrypted: set tls.existingSecret as docs/operating/kubernetes.md describes, or tls.allowPlaintext=true for a test or behind a service mesh" -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "renclave.scheme" -}}
{{- if (.Values.tls).existingSecret }}https{{ else }}http{{ end -}}
{{- end -}}

{{- /* No container has any privileges. Each one sets its user next to this. */ -}}
{{- define "renclave.confined" -}}
runAsGroup: 10000
runAsNonRoot: true
readOnlyRootFilesystem: true
allowPrivilegeEscalation: false
capabilities:
  drop:
    - ALL
seccompProfile:
  type: RuntimeDefault
{{- end -}}

{{- /* Each pod's own name. A pod that is gone leaves the headless service, but this name then marks it as missing. */ -}}
{{- define "renclave.podPeers" -}}
{{- range until (int .Values.replicas) -}}
,{{ include "renclave.scheme" $ }}://{{ include "renclave.fullname" $ }}-{{ . }}.{{ include "renclave.headless" $ }}.{{ $.Release.Namespace }}.svc:{{ $.Values.gateway.port }}
{{- end -}}
{{- end -}}

{{- /*
Settings of both processes, with the names from docs/reference/settings.md. Each process ignores those of the other.
PEERS names the headless service, which has the addresses of all instances, ready or not. A single server has no peers,
because after a restart it would wait for one.
READY_STATE is never ReadyToSign: a freeze or the end of the rules would empty the service and stop every update.
*/ -}}
{{- define "renclave.settings" -}}
ENCLAVE_SOCKET: /run/renclave/enclave.sock
ENCLAVE_SOCKET_GROUP: "10000"
ENCLAVE_ALLOWED_UIDS: "10002"
ENCLAVE_UID: "10001"
HOST_PORT: {{ .Values.gateway.port | quote }}
HOST_ADDRESS: {{ .Values.gateway.address | quote }}
DRAIN_MS: {{ mul .Values.drainSeconds 1000 | quote }}
READY_STATE: ApplicationReady
{{- if or (ne .Values.mode "server") (gt (int .Values.replicas) 1) }}
PEERS: "{{ include "renclave.scheme" . }}://{{ include "renclave.headless" . }}.{{ .Release.Namespace }}.svc:{{ .Values.gateway.port }}{{ include "renclave.podPeers" . }}"
{{- end }}
{{- if eq .Values.mode "server" }}
AUTO_UNLOCK: {{ (.Values.server).autoUnlock | quote }}
{{- end }}
{{- with .Values.expectedQuorumKey }}
EXPECTED_QUORUM_KEY: {{ . | quote }}
{{- end }}
{{- if .Values.developmentRoot.existingSecret }}
DEV_ATTESTATION_ROOT_FILE: /run/renclave-root/root.pem
{{- end }}
{{- if include "renclave.audited" . }}
AUDIT_FILE: /var/lib/renclave/audit.jsonl
{{- end }}
LOG_LEVEL: {{ .Values.logLevel | quote }}
LOG_FORMAT: {{ .Values.logFormat | quote }}
{{- range $name, $value := .Values.settings }}
{{ $name }}: {{ $value | quote }}
{{- end }}
{{- end -}}
