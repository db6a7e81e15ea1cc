# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Alerts for Prometheus. Name this file in rule_files.
groups:
  - name: renclave
    rules:
      - alert: RenclaveDown
        expr: up{job="renclave"} == 0 or absent(up{job="renclave"})
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "The gateway does not answer Prometheus, or the job renclave has no targets."}
      - alert: RenclaveKeyMissing
        expr: renclave_quorum_key_loaded == 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "The enclave has no quorum key. Run renclave status."}
      - alert: RenclaveAccountStuck
        expr: renclave_audit_writable == 0 or renclave_audit_lag_seconds > 30
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The audit log is not written, so nothing is signed. Check the disk and the enclave."}
      - alert: RenclaveUnprotected
        expr: renclave_gateway_unprotected == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Anyone on the network can call the gateway. Set API_TOKENS_FILE."}
      - alert: RenclaveRulesEnd
        expr: (renclave_rules_valid_until_seconds > 0) - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The rules end within two weeks. Approve a new version."}
      - alert: RenclaveGrantEnds
        expr: (renclave_grant_valid_until_seconds > 0) - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The grant for the budgets ends within two weeks. Approve a new version of the rules."}
      - alert: RenclaveNoGrant
        expr: max by (job, namespace) (renclave_grant_held) == 0 and on (job, namespace) max by (job, namespace) (renclave_budgets) > 0 unless on (job, namespace) renclave_grant_stored == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "No enclave holds the grant, so rules with budgets sign nothing. Bring its holder back, or run renclave budget grant."}
      - alert: RenclaveGrantLocked
        expr: renclave_grant_stored == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "A locked server has stored the grant, and loses it within an hour. Run renclave unlock."}
      - alert: RenclaveFloorUnknown
        expr: renclave_floor_unknown == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "A restarted server signs nothing until a peer confirms its rules. Start one, or run renclave unlock."}
      - alert: RenclaveStateUnwritable
        expr: renclave_state_unwritable == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "A server cannot write its state, and signs nothing. Free space in STATE_DIRECTORY, or repair the disk."}
      - alert: RenclaveTwoGrants
        expr: sum by (job, namespace) (renclave_grant_held) > 1
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "Several enclaves hold a grant, and each can spend the whole budgets. Run renclave budget show."}
      - alert: RenclaveEventsWait
        expr: renclave_webhook_waiting > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "WEBHOOK_URL takes no events, and a stop of the gateway drops them. Its log has the cause."}
      - alert: RenclaveEventsLost
        expr: increase(renclave_webhook_lost[1h]) > 0
        for: 0m
        labels: {severity: warning}
        annotations: {summary: "Events for WEBHOOK_URL were given up. Run renclave status and renclave inbox."}
      - alert: RenclaveBudgetLow
        expr: renclave_budget_highest_use > 0.9
        for: 0m
        labels: {severity: warning}
        annotations: {summary: "A budget has less than a tenth left. Run renclave budget show and renclave audit show."}
      - alert: RenclaveFrozen
        expr: renclave_frozen == 1
        for: 0m
        labels: {severity: critical}
        annotations: {summary: "A freeze has stopped all signing. Find the cause, then approve a higher version of the rules."}
      - alert: RenclaveRulesBehind
        expr: renclave_rules_version < on (job, namespace) group_left max by (job, namespace) (max_over_time(renclave_rules_version[1d]))
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "This instance lacks the newest rules. Run renclave rules load."}
      - alert: RenclaveRefusals
        expr: sum by (instance) (increase(renclave_refusals_total{reason="not_permitted"}[10m])) >= 3
        for: 0m
        labels: {severity: warning}
        annotations: {summary: "A caller keeps asking for what no rule permits. Run renclave audit show."}
      - alert: RenclaveApprovalsWait
        expr: renclave_approvals_waiting > 0
        for: 1d
        labels: {severity: info}
        annotations: {summary: "An operation waits for members."}
  - name: renclave-signer
    rules:
      - alert: RenclaveSignerDown
        expr: up{job="renclave-signer"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The signer does not answer Prometheus, so its other alerts are silent."
          steps: docs/guides/tools.md#run-it-as-a-service
      - alert: RenclavePaymentStuck
        expr: renclave_signer_payments{state="stuck"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A payment is not mined, and holds up the later ones of its address. Run renclave payments."
          steps: docs/guides/payments.md#stuck-payments
      - alert: RenclaveWalletLacksFees
        expr: renclave_signer_lacks_fees == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A wallet cannot pay its fees. Send the chain's coin to the address in the label."
          steps: docs/guides/payments.md#an-empty-wallet
      - alert: RenclaveJournalUnusable
        expr: renclave_signer_journal_usable == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The signer's journal is damaged, newer or full, so nothing is sent. Do not delete it. The log has the cause."
          steps: docs/guides/payments.md#the-journal
      - alert: RenclaveJournalUnconfirmed
        expr: renclave_signer_needs_confirmation == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The journal may lack payments of this address, so new ids are refused. Compare it with the chain."
          steps: docs/guides/payments.md#the-journal
      - alert: RenclaveOutcomeUnknown
        expr: renclave_signer_payments{state="outcome_unknown"} > min_over_time(renclave_signer_payments{state="outcome_unknown"}[1h])
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "The signer cannot tell whether a payment was made. Find it on the chain before you pay again."
          steps: docs/guides/payments.md#unknown-outcomes
