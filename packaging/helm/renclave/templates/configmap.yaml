{{- /*
SPDX-License-Identifier: MIT
Copyright (c) the renclave authors

The environment of both processes. It overrides what the image sets.
*/ -}}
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
