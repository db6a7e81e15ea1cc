{{- /*
SPDX-License-Identifier: MIT
Copyright (c) the renclave authors

Three tokens, made once, and their hashes for the gateways.
*/ -}}
{{- if and (include "renclave.locked" .) (ne (default "auto" .Values.tokens) "existing") }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "renclave.tokens" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "renclave.labels" . | nindent 4 }}
{{- with lookup "v1" "Secret" .Release.Namespace (include "renclave.tokens" .) }}
data:
  {{- toYaml .data | nindent 2 }}
{{- else }}
{{- with randAlphaNum 120 }}
stringData:
  operator: {{ substr 0 40 . | quote }}
  peer: {{ substr 40 80 . | quote }}
  monitor: {{ substr 80 120 . | quote }}
  tokens: |
    operator operator {{ substr 0 40 . | sha256sum }}
    peer peer {{ substr 40 80 . | sha256sum }}
    monitor monitor {{ substr 80 120 . | sha256sum }}
{{- end }}
{{- end }}
{{- end }}
