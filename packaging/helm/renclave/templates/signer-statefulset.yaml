{{- /*
SPDX-License-Identifier: MIT
Copyright (c) the renclave authors

Signers that share a journal in PostgreSQL. Only one of them sends, and only that one answers GET /ready with 200. As a
readiness probe, that call would keep each standby from being ready, which stalls rollouts and drains. So every running
pod is ready, and the HAProxy in each pod passes calls on to the signer that sends.

Each keeps its copy of the audit log on a claim that outlives the pod, which takes a StatefulSet.
*/ -}}
{{- if (.Values.signer).enabled }}
{{- $signer := .Values.signer }}
{{- $tokens := include "renclave.signerTokens" . }}
{{- $tls := ($signer.tls).existingSecret }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  # At most 52 characters, like that of the instances.
  name: {{ printf "%s-signer" (include "renclave.fullname" . | trunc 45 | trimSuffix "-") | quote }}
  {{- include "renclave.signerMetadata" . | nindent 2 }}
spec:
  serviceName: {{ printf "%s-headless" (include "renclave.signer" .) | quote }}
  replicas: {{ $signer.replicas }}
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.minReadySeconds }}
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      {{- include "renclave.signerSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "renclave.signerSelector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        kubectl.kubernetes.io/default-container: signer
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "renclave.serviceAccount" . | quote }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add .Values.drainSeconds 30 }}
      {{- with pick .Values "imagePullSecrets" "priorityClassName" "nodeSelector" "tolerations" }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      securityContext:
        fsGroup: 10000
        # Otherwise each start opens the copy's files to the group.
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      {{- if ne .Values.antiAffinity "none" }}
      # Never required, because a standby on the same node is better than none.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "renclave.signerSelector" . | nindent 20 }}
      {{- end }}
      containers:
        - name: signer
          image: {{ include "renclave.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          workingDir: /signer
          command:
            - /app/bin/renclave
            - signer
            - --listen
            - "{{ include "renclave.anyAddress" . }}:8551"
            {{- if not ($signer.tokens).existingSecret }}
            - --token-file
            - token
            {{- end }}
            {{- if $tokens }}
            - --tokens=/signer-tokens/tokens
            {{- end }}
            {{- if $tls }}
            - --tls-cert=/signer-tls/tls.crt
            - --tls-key=/signer-tls/tls.key
            {{- end }}
            {{- range $signer.arguments }}
            - {{ . | quote }}
            {{- end }}
          env:
            - name: RENCLAVE_URL
              value: "{{ include "renclave.scheme" . }}://{{ include "renclave.fullname" . }}.{{ .Release.Namespace }}.svc:{{ .Values.service.port }}"
            {{- if (.Values.tls).existingSecret }}
            - name: RENCLAVE_CA_FILE
              value: /run/renclave-tls/ca.crt
            {{- end }}
            {{- if include "renclave.locked" . }}
            - name: RENCLAVE_TOKEN_FILE
              value: gateway-token
            {{- end }}
            - name: RENCLAVE_QUORUM
              value: quorum
            - name: RENCLAVE_CALLER
              value: {{ printf "%s.pem" $signer.caller | quote }}
            - name: RENCLAVE_NODE
              valueFrom:
                secretKeyRef:
                  name: {{ $signer.existingSecret | quote }}
                  key: node
            - name: RENCLAVE_SIGNER_STATE
              value: {{ $signer.database.url | quote }}
            - name: RENCLAVE_SIGNER_COPY
              value: /signer-copy
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef:
                  name: {{ $signer.database.existingSecret | quote }}
                  key: {{ $signer.database.key | quote }}
            - name: LOG_LEVEL
              value: {{ .Values.logLevel | quote }}
            - name: LOG_FORMAT
              value: {{ .Values.logFormat | quote }}
          ports:
            - name: signer
              containerPort: 8551
              protocol: TCP
          # A new signer must send or stand by. One that can't reach the database must stop the rollout.
          startupProbe:
            exec:
              command:
                - /bin/sh
                - -c
                - "/app/scripts/ask.sh GET http://localhost:{{ if $tls }}8552{{ else }}8551{{ end }}/ready | grep -qE '^OK|standby'"
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 150
          livenessProbe:
            httpGet:
              path: /upcheck
              port: signer
              {{- if $tls }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 3
          securityContext:
            runAsUser: 10002
            {{- include "renclave.confined" . | nindent 12 }}
          resources:
            {{- toYaml $signer.resources | nindent 12 }}
          volumeMounts:
            - name: signer
              mountPath: /signer
              readOnly: true
            - name: copy
              mountPath: /signer-copy
            {{- if (.Values.tls).existingSecret }}
            - name: gateway-ca
              mountPath: /run/renclave-tls
              readOnly: true
            {{- end }}
            {{- if $tokens }}
            - name: tokens
              mountPath: /signer-tokens
              readOnly: true
            {{- end }}
            {{- if $tls }}
            - name: tls
              mountPath: /signer-tls
              readOnly: true
            {{- end }}
        - name: balancer
          image: {{ $signer.balancer.image | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: ["/usr/sbin/haproxy", "-db", "-f", "/etc/haproxy/signers.cfg"]
          env:
            - name: SIGNERS
              value: "{{ include "renclave.signer" . }}-headless.{{ .Release.Namespace }}.svc.{{ $signer.balancer.clusterDomain }}:8551"
            - name: SIGNERS_BIND
              value: "{{ include "renclave.anyAddress" . }}:8550"
            {{- if $tls }}
            - name: TLS_SIGNER
              value: "{{ ternary "[::1]" "127.0.0.1" (eq .Values.gateway.address "::") }}:8551"
            {{- end }}
          ports:
            - name: http
              containerPort: 8550
              protocol: TCP
          # It passes while this HAProxy reaches any signer.
          readinessProbe:
            httpGet:
              path: /upcheck
              port: http
              {{- if $tls }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          lifecycle:
            preStop:
              exec:
                # Until the service has stopped sending calls here.
                command: ["/bin/sleep", {{ .Values.drainSeconds | quote }}]
          securityContext:
            runAsUser: 10003
            {{- include "renclave.confined" . | nindent 12 }}
          resources:
            {{- toYaml $signer.balancer.resources | nindent 12 }}
      volumes:
        - name: signer
          secret:
            secretName: {{ $signer.existingSecret | quote }}
            # 0440
            defaultMode: 288
        {{- with (.Values.tls).existingSecret }}
        - name: gateway-ca
          secret:
            secretName: {{ . | quote }}
            defaultMode: 288
            items:
              - key: ca.crt
                path: ca.crt
        {{- end }}
        {{- if $tokens }}
        - name: tokens
          secret:
            secretName: {{ $tokens | quote }}
            defaultMode: 288
            items:
              - key: tokens
                path: tokens
        {{- end }}
        {{- if $tls }}
        - name: tls
          secret:
            secretName: {{ $tls | quote }}
            defaultMode: 288
        {{- end }}
  volumeClaimTemplates:
    {{- include "renclave.claim" (dict "name" "copy" "values" (default .Values.audit $signer.copy)) | nindent 4 }}
{{- if .Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "renclave.signer" . | quote }}
  {{- include "renclave.signerMetadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "renclave.signerSelector" . | nindent 6 }}
{{- end }}
{{- end }}
