{{- /*
SPDX-License-Identifier: MIT
Copyright (c) the renclave authors

The environment of both processes. It overrides what the image sets.
*/ -}}
{{- if and (eq .Values.mode "server") (.Values.server).autoUnlock (not (.Values.server).insecureTest) -}}
{{- /* A release that unlocks itself already may keep its setting. */ -}}
{{- $live := lookup "v1" "ConfigMap" .Release.Namespace (include "renclave.fullname" .) -}}
{{- if ne (toString ($live.data).AUTO_UNLOCK) "true" -}}
{{- fail "Pods have no TPM, so with server.autoUnlock any snapshot of a volume has the key: turn it off, or set server.insecureTest=true if this release will never hold real money" -}}
{{- end -}}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "renclave.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "renclave.labels" . | nindent 4 }}
data:
  {{- include "renclave.settings" . | nindent 2 }}
  {{- /* It depends on the number of replicas, so it is not among the settings whose change replaces the pods. */}}
  {{- with include "renclave.copyQuota" . }}
  AUDIT_COPY_QUOTA_MB: {{ . | quote }}
  {{- end }}
