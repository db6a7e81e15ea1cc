{{- /*
SPDX-License-Identifier: MIT
Copyright (c) the renclave authors

Three tokens, made once, and their hashes for the gateways. Operators add and revoke tokens in this secret, so it is a
hook and no part of the release: a rollback would bring back revoked tokens.

Earlier charts had it in the release. Helm deletes what leaves a release, unless the live object asks to be kept. So the
first upgrade replaces such a secret with a copy that does.
*/ -}}
{{- if include "renclave.locked" . }}
{{- $live := lookup "v1" "Secret" .Release.Namespace (include "renclave.tokens" .) }}
{{- $annotations := default dict ($live.metadata).annotations }}
{{- $isOwned := eq (get $annotations "meta.helm.sh/release-name") .Release.Name }}
{{- if or $isOwned (and (not $live) (ne (default "auto" .Values.tokens) "existing")) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "renclave.tokens" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "renclave.selector" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/resource-policy: keep
{{- if $live }}
data:
  {{- toYaml $live.data | nindent 2 }}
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
{{- end }}
