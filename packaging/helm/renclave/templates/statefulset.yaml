{{- /*
SPDX-License-Identifier: MIT
Copyright (c) the renclave authors
*/ -}}
{{- /* After --reuse-values, these values can be missing. */ -}}
{{- $audit := default dict .Values.audit -}}
{{- $webhook := default dict .Values.webhook -}}
{{- $signsEvents := and $webhook.existingSecret $webhook.signed -}}
{{- $tls := (.Values.tls).existingSecret -}}
{{- $isAudited := include "renclave.audited" . -}}
{{- $isServer := eq .Values.mode "server" -}}
{{- if $isServer }}{{ include "renclave.requireServerValues" . }}{{ end -}}
{{- include "renclave.requireSameClaims" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "renclave.fullname" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "renclave.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "renclave.headless" . | quote }}
  replicas: {{ .Values.replicas }}
  # Starts all pods at once. In order, the second one would wait until members have given the first one its key, which
  # may take days. Updates still go one by one, from the last to the first, each when the previous pod is ready.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- include "renclave.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "renclave.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        kubectl.kubernetes.io/default-container: gateway
        # Settings are read only at the start, so a change replaces the pods. Another number of replicas does not.
        checksum/settings: {{ include "renclave.settings" . | replace (include "renclave.podPeers" .) "" | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ include "renclave.serviceAccount" . | quote }}
      automountServiceAccountToken: false
      # A service named "host" would set HOST_PORT for every pod of its namespace.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ add .Values.drainSeconds 11 }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        {{- if $isAudited }}
        # A new volume belongs to root. The enclave's files are created later, with their own permissions.
        fsGroup: 10000
        fsGroupChangePolicy: OnRootMismatch
        {{- end }}
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      {{- if ne .Values.antiAffinity "none" }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "renclave.selector" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "renclave.selector" . | nindent 20 }}
          {{- end }}
      {{- end }}
      {{- if .Values.topologySpread.enabled }}
      topologySpreadConstraints:
        - maxSkew: {{ .Values.topologySpread.maxSkew }}
          topologyKey: {{ .Values.topologySpread.topologyKey | quote }}
          whenUnsatisfiable: {{ .Values.topologySpread.whenUnsatisfiable }}
          labelSelector:
            matchLabels:
              {{- include "renclave.selector" . | nindent 14 }}
      {{- end }}
      # A pod's emptyDir belongs to root and is writable by everyone, so the gateway could replace the socket's
      # directory. Therefore the enclave's user creates a subdirectory, and only that one is mounted into the two
      # containers.
      initContainers:
        - name: socket-directory
          image: {{ include "renclave.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: ["/bin/mkdir", "-p", "-m", "0750", "/volume/socket"]
          securityContext:
            runAsUser: 10001
            {{- include "renclave.confined" . | nindent 12 }}
          resources:
            {{- toYaml .Values.enclave.resources | nindent 12 }}
          volumeMounts:
            - name: run
              mountPath: /volume
        {{- if $isServer }}
        # The group may write to the top of a volume, so the enclave mounts a subdirectory of its own.
        - name: enclave-directory
          image: {{ include "renclave.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: ["/bin/mkdir", "-p", "-m", "0700", "/volume/private"]
          securityContext:
            runAsUser: 10001
            {{- include "renclave.confined" . | nindent 12 }}
          resources:
            {{- toYaml .Values.enclave.resources | nindent 12 }}
          volumeMounts:
            - name: enclave
              mountPath: /volume
        {{- end }}
        {{- if .Values.developmentRoot.existingSecret }}
        # The enclave requires a file that no other user can read. A mounted secret cannot provide that, so it is
        # copied.
        - name: development-root
          image: {{ include "renclave.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: ["/usr/bin/install", "-D", "-m", "0600", "/secret/root.pem", "/volume/root/root.pem"]
          securityContext:
            runAsUser: 10001
            {{- include "renclave.confined" . | nindent 12 }}
          resources:
            {{- toYaml .Values.enclave.resources | nindent 12 }}
          volumeMounts:
            - name: run
              mountPath: /volume
            - name: development-root
              mountPath: /secret
              readOnly: true
        {{- end }}
      containers:
        - name: enclave
          image: {{ include "renclave.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- if eq .Values.mode "production" }}
          command: ["/app/bin/renclave-enclave"]
          {{- else if $isServer }}
          command: ["/app/scripts/start-server.sh", "/var/lib/renclave-enclave"]
          env:
            - name: MACHINE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            {{- if .Values.server.autoUnlock }}
            # The chart has made this check itself, and a release that unlocks itself must be able to add pods.
            - name: INSECURE_TEST
              value: "true"
            {{- end }}
          {{- else }}
          command: ["/app/bin/renclave-enclave-dev"]
          {{- end }}
          envFrom:
            - configMapRef:
                name: {{ include "renclave.fullname" . | quote }}
          securityContext:
            runAsUser: 10001
            {{- include "renclave.confined" . | nindent 12 }}
          resources:
            {{- toYaml .Values.enclave.resources | nindent 12 }}
          # No probe: a failed check must not end the only enclave that holds the key.
          lifecycle:
            preStop:
              exec:
                # Until the gateway has finished serving and has stopped.
                command: ["/bin/sleep", {{ add .Values.drainSeconds 5 | quote }}]
          volumeMounts:
            - name: run
              mountPath: /run/renclave
              subPath: socket
            {{- if $isServer }}
            - name: enclave
              mountPath: /var/lib/renclave-enclave
              subPath: private
            {{- end }}
            {{- if .Values.developmentRoot.existingSecret }}
            - name: run
              mountPath: /run/renclave-root
              subPath: root
              readOnly: true
            {{- end }}
        - name: gateway
          image: {{ include "renclave.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- if $isAudited }}
          # An image from before the rotation doesn't have its script.
          command:
            - /bin/sh
            - -c
            - 'test -x "$1" || shift; exec "$@"'
            - gateway
            - /app/scripts/rotate-log.sh
            - /app/bin/renclave-host
          {{- else }}
          command: ["/app/bin/renclave-host"]
          {{- end }}
          envFrom:
            - configMapRef:
                name: {{ include "renclave.fullname" . | quote }}
          {{- if or (include "renclave.locked" .) $webhook.existingSecret $isAudited $tls }}
          env:
            {{- if $isAudited }}
            # Also here, because a rollback that Kubernetes refuses for the set still changes the ConfigMap.
            - name: AUDIT_FILE
              value: /var/lib/renclave/audit.jsonl
            - name: RENCLAVE_ROTATE_LOG
              value: {{ default "monthly" $audit.rotate | quote }}
            {{- end }}
            {{- if include "renclave.locked" . }}
            - name: API_TOKENS_FILE
              value: /run/renclave-tokens/tokens
            - name: PEER_TOKEN_FILE
              value: /run/renclave-tokens/peer
            {{- end }}
            {{- if $tls }}
            - name: TLS_CERT_FILE
              value: /run/renclave-tls/tls.crt
            - name: TLS_KEY_FILE
              value: /run/renclave-tls/tls.key
            - name: PEER_CA_FILE
              value: /run/renclave-tls/ca.crt
            {{- end }}
            {{- with $webhook.existingSecret }}
            - name: WEBHOOK_URL
              valueFrom:
                secretKeyRef:
                  name: {{ . | quote }}
                  key: url
            {{- with $webhook.format }}
            - name: WEBHOOK_FORMAT
              value: {{ . | quote }}
            {{- end }}
            {{- end }}
            {{- with $webhook.consoleUrl }}
            - name: CONSOLE_URL
              value: {{ . | quote }}
            {{- end }}
            {{- if $signsEvents }}
            - name: WEBHOOK_SECRET_FILE
              value: /run/renclave-webhook/secret
            {{- end }}
          {{- end }}
          ports:
            - name: http
              containerPort: {{ .Values.gateway.port }}
              protocol: TCP
          startupProbe:
            httpGet:
              path: /livez
              port: http
              {{- if $tls }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 60
          # Never /readyz: an instance that waits for its key must not be restarted.
          livenessProbe:
            httpGet:
              path: /livez
              port: http
              {{- if $tls }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 3
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
              {{- if $tls }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          securityContext:
            runAsUser: 10002
            {{- include "renclave.confined" . | nindent 12 }}
          resources:
            {{- toYaml .Values.gateway.resources | nindent 12 }}
          volumeMounts:
            - name: run
              mountPath: /run/renclave
              subPath: socket
              readOnly: true
            {{- if include "renclave.locked" . }}
            - name: tokens
              mountPath: /run/renclave-tokens
              readOnly: true
            {{- end }}
            {{- if $tls }}
            - name: tls
              mountPath: /run/renclave-tls
              readOnly: true
            {{- end }}
            {{- if $signsEvents }}
            - name: webhook
              mountPath: /run/renclave-webhook
              readOnly: true
            {{- end }}
            {{- if $isAudited }}
            - name: audit
              mountPath: /var/lib/renclave
            {{- end }}
      volumes:
        {{- if $signsEvents }}
        - name: webhook
          secret:
            secretName: {{ $webhook.existingSecret | quote }}
            defaultMode: 292
            items:
              - {key: secret, path: secret}
        {{- end }}
        {{- if include "renclave.locked" . }}
        - name: tokens
          secret:
            secretName: {{ include "renclave.tokens" . | quote }}
            defaultMode: 292
            items:
              - {key: tokens, path: tokens}
              - {key: peer, path: peer}
        {{- end }}
        {{- if $tls }}
        - name: tls
          secret:
            secretName: {{ $tls | quote }}
            defaultMode: 292
            items:
              - {key: tls.crt, path: tls.crt}
              - {key: tls.key, path: tls.key}
              - {key: ca.crt, path: ca.crt}
        {{- end }}
        - name: run
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        {{- with .Values.developmentRoot.existingSecret }}
        - name: development-root
          secret:
            secretName: {{ . | quote }}
            # 0444, because the container that copies it is not root.
            defaultMode: 292
            items:
              - key: {{ $.Values.developmentRoot.key | quote }}
                path: root.pem
        {{- end }}
  {{- if $isAudited }}
  # No label with a version here: Kubernetes refuses every change of this list.
  volumeClaimTemplates:
    {{- include "renclave.claim" (dict "name" "audit" "values" $audit) | nindent 4 }}
    {{- if $isServer }}
    {{- include "renclave.claim" (dict "name" "enclave" "values" .Values.server) | nindent 4 }}
    {{- end }}
  {{- end }}
