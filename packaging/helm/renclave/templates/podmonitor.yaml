{{- /*
SPDX-License-Identifier: MIT
Copyright (c) the renclave authors
*/ -}}
{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "renclave.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "renclave.labels" . | nindent 4 }}
    {{- with .Values.podMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  # The alerts expect the job "renclave". Without this, it is NAMESPACE/NAME.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      {{- include "renclave.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.podMonitor.interval | quote }}
      {{- if .Values.nameOverride }}
      relabelings:
        - targetLabel: job
          replacement: renclave
      {{- end }}
      {{- if include "renclave.locked" . }}
      authorization:
        credentials:
          name: {{ include "renclave.tokens" . | quote }}
          key: monitor
      {{- end }}
      {{- with (.Values.tls).existingSecret }}
      scheme: https
      tlsConfig:
        serverName: "{{ include "renclave.fullname" $ }}.{{ $.Release.Namespace }}.svc"
        ca:
          secret:
            name: {{ . | quote }}
            key: ca.crt
      {{- end }}
{{- end }}
