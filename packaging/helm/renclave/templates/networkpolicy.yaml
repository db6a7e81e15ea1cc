{{- /*
SPDX-License-Identifier: MIT
Copyright (c) the renclave authors
*/ -}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "renclave.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "renclave.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "renclave.selector" . | nindent 6 }}
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "renclave.selector" . | nindent 14 }}
        {{- if (.Values.signer).enabled }}
        - podSelector:
            matchLabels:
              {{- include "renclave.signerSelector" . | nindent 14 }}
        {{- end }}
        {{- with .Values.networkPolicy.clients }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      ports:
        - protocol: TCP
          port: {{ .Values.gateway.port }}
  egress:
    - to:
        - podSelector:
            matchLabels:
              {{- include "renclave.selector" . | nindent 14 }}
      ports:
        - protocol: TCP
          port: {{ .Values.gateway.port }}
    {{- with .Values.networkPolicy.dns }}
    - to:
        {{- toYaml . | nindent 8 }}
      ports:
        - protocol: UDP
          port: 53
        - protocol: TCP
          port: 53
    {{- end }}
    {{- with .Values.networkPolicy.egress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
