# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Values with which operators use the Helm chart."""

FINGERPRINT = "d2ece80ec318c99a1d5e6fa01e06239b64e1b121ac6f30eb8f35be2530de738f"
EGRESS = [{"to": [{"ipBlock": {"cidr": "192.0.2.7/32"}}], "ports": [{"protocol": "TCP", "port": 443}]}]
SERVER = {"mode": "server", "audit": {"enabled": True}, "tls": {"existingSecret": "gateway-tls"}}
SIGNER = {"enabled": True, "existingSecret": "payouts", "egress": EGRESS,
          "database": {"url": "postgresql://signer@db.example:5432/journal", "existingSecret": "database"}}

MONITORS = [{"podSelector": {"matchLabels": {"app": "prometheus"}}}]
SETS = {
    "default": {},
    "no tokens": {"tokens": "none"},
    "tokens of the operator": {"tokens": "existing"},
    "production": {"mode": "production", "expectedQuorumKey": FINGERPRINT, "image": {"digest": "sha256:" + 64 * "a"}},
    "servers": SERVER,
    "monitored servers with signers": SERVER | {"podMonitor": {"enabled": True}, "signer": SIGNER},
    "one server that unlocks itself": SERVER | {
        "replicas": 1, "server": {"autoUnlock": True, "insecureTest": True, "storageClass": "local"}},
    "required anti-affinity": {"antiAffinity": "required", "replicas": 5},
    "anywhere": {"antiAffinity": "none", "topologySpread": {"enabled": False}},
    "no network policy": {"networkPolicy": {"enabled": False}, "podDisruptionBudget": {"enabled": False}},
    "clients": {
        "networkPolicy": {
            "clients": [
                {"namespaceSelector": {"matchLabels": {"team": "wallets"}},
                 "podSelector": {"matchLabels": {"app": "signer"}}},
                {"ipBlock": {"cidr": "192.0.2.0/24", "except": ["192.0.2.128/25"]}},
            ],
            "dns": [{"ipBlock": {"cidr": "169.254.20.10/32"}}],
        }
    },
    "audit log and webhook": {
        "audit": {"enabled": True, "storageClass": "fast"},
        "webhook": {"existingSecret": "chat", "signed": True, "format": "slack", "consoleUrl": "https://a.example/"},
        "networkPolicy": {"egress": EGRESS},
    },
    "a webhook without tokens": {"tokens": "none", "webhook": {"existingSecret": "chat"}},
    "reused values, which lack these": {"audit": None, "webhook": None, "server": None, "signer": None, "tls": None},
    "signers": {"signer": SIGNER | {"clients": [{"podSelector": {"matchLabels": {"app": "shop"}}}]}},
    "monitored signers with TLS": {
        "podMonitor": {"enabled": True, "labels": {"a": "b"}},
        "signer": SIGNER | {"tls": {"existingSecret": "tls"},
                            "monitors": MONITORS},
    },
    "reused values of signers": {"podMonitor": {"enabled": True}, "signer": SIGNER | {"tls": None, "tokens": None}},
    "signers on chosen nodes": {
        "signer": SIGNER, "gateway": {"address": "::"}, "tokens": "none", "nodeSelector": {"disk": "no"},
        "fullnameOverride": 43 * "r", "imagePullSecrets": [{"name": "registry"}], "podLabels": {"tier": "1"},
    },
    "monitored": {"podMonitor": {"enabled": True}},
    "monitored under another name": {"podMonitor": {"enabled": True}, "nameOverride": "signer"},
    "private root": {"developmentRoot": {"existingSecret": "trial-root"}, "settings": {"MAX_IN_FLIGHT": "256"}},
    "one instance": {"replicas": 1, "drainSeconds": 0, "gateway": {"port": 8080, "address": "::"}},
    "everything else": {
        "fullnameOverride": "on", "imagePullSecrets": [{"name": "registry"}], "nodeSelector": {"disk": "no"},
        "tolerations": [{"key": "tee", "operator": "Exists", "effect": "NoSchedule"}], "priorityClassName": "high",
        "podLabels": {"tier": "1"}, "podAnnotations": {"note": "it's \"so\": # yes"},
        "serviceAccount": {"create": False, "name": "given"}, "podMonitor": {"enabled": True, "labels": {"a": "b"}},
        "service": {"type": "LoadBalancer", "port": 443, "annotations": {"internal": "true"}},
        "enclave": {"resources": {"requests": {"cpu": 1, "memory": "64Mi"}, "limits": {"cpu": 2, "memory": "1Gi"}}},
        "settings": {"QUEUE_LENGTH": "0", "REQUEST_TIMEOUT_MS": "1000"},
    },
}
