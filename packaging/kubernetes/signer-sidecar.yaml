# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# An application with a signer in its pod, for Kubernetes 1.29 or newer. Only the pod reaches the signer, and only the
# signer has the caller's key. Replace both images, and create the secret:
#
#   kubectl create secret generic payouts-signer --from-file=payouts.pem --from-file=hot.wallet \
#       --from-file=quorum=treasury.quorum --from-file=gateway-token --from-file=node
#
# The file node has the node's URL, without a trailing newline. If the gateways use TLS, as the chart's servers do, add
# --from-file=ca.crt=tls.crt. Then set RENCLAVE_CA_FILE to ca.crt, and RENCLAVE_URL to https://renclave.vault.svc:3000.
#
# The signer's journal is on a claim of its own. It survives the container, the pod and the Deployment, but not
# "kubectl delete -f" of this file, which deletes the claim too.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: payouts-journal
spec:
  # A block volume: SQLite's locks are not reliable on a network file system.
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 2Gi}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: payouts
spec:
  # One signer sends for an address. A second with its own journal would take its nonces, and pay its ids again.
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app: payouts
  template:
    metadata:
      labels:
        app: payouts
    spec:
      automountServiceAccountToken: false
      securityContext:
        fsGroup: 10000
        # Otherwise each start opens the journal's files to the group.
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: application
          image: payouts
          env:
            - {name: RPC_URL, value: "http://127.0.0.1:8550"}
          # A namespace with the Pod Security level "restricted" requires this. Use your image's user.
          securityContext:
            runAsUser: 1000
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
      # It starts before the application, and stops after it.
      initContainers:
        - name: signer
          restartPolicy: Always
          image: docker-renclave-v2
          workingDir: /signer
          command: [/app/bin/renclave, signer, hot.wallet, --caller, payouts.pem, --quorum, quorum, --no-token]
          env:
            - {name: RENCLAVE_URL, value: "http://renclave:3000"}
            - {name: RENCLAVE_TOKEN_FILE, value: gateway-token}
            - {name: RENCLAVE_SIGNER_STATE, value: /state/journal}
            - {name: LOG_FORMAT, value: json}
            - name: RENCLAVE_NODE
              valueFrom:
                secretKeyRef: {name: payouts-signer, key: node}
          # A probe by HTTP would not reach loopback.
          startupProbe: &upcheck
            exec:
              command: [/app/scripts/ask.sh, GET, "http://127.0.0.1:8550/upcheck"]
            periodSeconds: 5
            failureThreshold: 12
          livenessProbe: *upcheck
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 512Mi}
          securityContext:
            runAsUser: 10002
            runAsGroup: 10000
            runAsNonRoot: true
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
            seccompProfile:
              type: RuntimeDefault
          volumeMounts:
            - {name: signer, mountPath: /signer, readOnly: true}
            - {name: state, mountPath: /state}
      volumes:
        - name: state
          persistentVolumeClaim: {claimName: payouts-journal}
        - name: signer
          secret:
            secretName: payouts-signer
            defaultMode: 0400
