# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Alerts for Prometheus. Name this file in rule_files. Each annotation "steps" is a place in the manual.
groups:
  - name: renclave
    rules:
      - alert: RenclaveDown
        expr: up{job="renclave"} == 0 or absent(up{job="renclave"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The gateway does not answer Prometheus, or the job renclave has no targets."
          steps: docs/operating/alerts.md#renclavedown
      - alert: RenclaveKeyMissing
        expr: renclave_quorum_key_loaded == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The enclave has no quorum key, or does not respond. Run renclave status."
          steps: docs/operating/alerts.md#renclavekeymissing
      - alert: RenclaveAccountStuck
        expr: renclave_audit_writable == 0 or renclave_audit_lag_seconds > 30
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The audit log is not written, so nothing is signed. Check the disk and the enclave."
          steps: docs/operating/alerts.md#renclaveaccountstuck
      - alert: RenclaveAuditCopyBehind
        expr: renclave_audit_copy_lag_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A peer's audit log is not being copied, so its new entries may be on one disk only."
          steps: docs/operating/alerts.md#renclaveauditcopybehind
      - alert: RenclaveUnprotected
        expr: renclave_gateway_unprotected == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Anyone on the network can call the gateway. Set API_TOKENS_FILE."
          steps: docs/operating/alerts.md#renclaveunprotected
      - alert: RenclaveRulesEnd
        expr: (renclave_rules_valid_until_seconds > 0) - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The rules end within two weeks. Approve a new version."
          steps: docs/operating/alerts.md#renclaverulesend
      - alert: RenclaveGrantEnds
        expr: (renclave_grant_valid_until_seconds > 0) - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The grant for the budgets ends within two weeks. Approve a new version of the rules."
          steps: docs/operating/alerts.md#renclavegrantends
      - alert: RenclaveNoGrant
        expr: max by (job, namespace) (renclave_grant_held) == 0 and on (job, namespace) max by (job, namespace) (renclave_budgets) > 0 unless on (job, namespace) renclave_grant_stored == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No enclave holds the grant, so rules with budgets sign nothing. Bring its holder back, or run renclave budget grant."
          steps: docs/operating/alerts.md#renclavenogrant
      - alert: RenclaveGrantLocked
        expr: renclave_grant_stored == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A locked server has stored the grant, and loses it within an hour. Run renclave unlock."
          steps: docs/operating/alerts.md#renclavegrantlocked
      - alert: RenclaveFloorUnknown
        expr: renclave_floor_unknown == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A restarted server signs nothing until a peer confirms its rules. Start one, or run renclave unlock."
          steps: docs/operating/alerts.md#renclavefloorunknown
      - alert: RenclaveStateUnwritable
        expr: renclave_state_unwritable == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A server cannot write its state, and signs nothing. Free space in STATE_DIRECTORY, or repair the disk."
          steps: docs/operating/alerts.md#renclavestateunwritable
      - alert: RenclaveTwoGrants
        expr: sum by (job, namespace) (renclave_grant_held) > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Several enclaves hold a grant, and each can spend the whole budgets. Run renclave budget show."
          steps: docs/operating/alerts.md#renclavetwogrants
      - alert: RenclaveEventsWait
        expr: renclave_webhook_waiting > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "WEBHOOK_URL takes no events, and a stop of the gateway drops them. Its log has the cause."
          steps: docs/operating/alerts.md#renclaveeventswait
      - alert: RenclaveEventsLost
        expr: increase(renclave_webhook_lost[1h]) > 0
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "Events for WEBHOOK_URL were given up. Run renclave status and renclave inbox."
          steps: docs/operating/alerts.md#renclaveeventslost
      - alert: RenclaveBudgetLow
        expr: renclave_budget_highest_use > 0.9
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "A budget has less than a tenth left. Run renclave budget show and renclave audit show."
          steps: docs/operating/alerts.md#renclavebudgetlow
      - alert: RenclaveFrozen
        expr: renclave_frozen == 1
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "A freeze has stopped all signing. Find the cause, then members run renclave unfreeze."
          steps: docs/operating/alerts.md#renclavefrozen
      - alert: RenclaveRulesBehind
        expr: renclave_rules_version < on (job, namespace) group_left max by (job, namespace) (max_over_time(renclave_rules_version[1d]))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "This instance lacks the newest rules, or its key. Run renclave status."
          steps: docs/operating/alerts.md#renclaverulesbehind
      - alert: RenclaveRefusals
        expr: sum by (instance) (increase(renclave_refusals_total{reason="not_permitted"}[10m])) >= 3
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "A caller keeps asking for what no rule permits. Run renclave audit show."
          steps: docs/operating/alerts.md#renclaverefusals
      - alert: RenclaveApprovalsWait
        expr: renclave_approvals_waiting > 0
        for: 1d
        labels: {severity: info}
        annotations:
          summary: "Operations have been waiting for approvals for a day. Run renclave inbox."
          steps: docs/operating/alerts.md#renclaveapprovalswait
  - name: renclave-signer
    rules:
      - alert: RenclaveSignerDown
        expr: up{job="renclave-signer"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The signer does not answer Prometheus, so its other alerts are silent."
          steps: docs/operating/alerts.md#renclavesignerdown
      - alert: RenclavePaymentStuck
        expr: renclave_signer_payments{state="stuck"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A payment is not mined, and holds up the later ones of its address. Run renclave payments."
          steps: docs/operating/alerts.md#renclavepaymentstuck
      - alert: RenclaveWalletLacksFees
        expr: renclave_signer_lacks_fees == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A wallet cannot pay its fees. Send the chain's coin to the address in the label."
          steps: docs/operating/alerts.md#renclavewalletlacksfees
      - alert: RenclaveBalanceLow
        expr: renclave_signer_balance_low == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A wallet has less than its --low-balance, or its balance can't be read. Run renclave balance."
          steps: docs/operating/alerts.md#renclavebalancelow
      - alert: RenclaveJournalUnusable
        expr: renclave_signer_journal_usable == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The signer's journal is damaged, newer, full or unreachable, so nothing is sent. Do not delete it."
          steps: docs/operating/alerts.md#renclavejournalunusable
      - alert: RenclaveJournalUnconfirmed
        expr: renclave_signer_needs_confirmation == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The journal may lack payments of this address, so new ids are refused. Compare it with the chain."
          steps: docs/operating/alerts.md#renclavejournalunconfirmed
      - alert: RenclaveOutcomeUnknown
        expr: renclave_signer_payments{state="outcome_unknown"} > min_over_time(renclave_signer_payments{state="outcome_unknown"}[1h])
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "The signer cannot tell whether a payment was made. Find it on the chain before you pay again."
          steps: docs/operating/alerts.md#renclaveoutcomeunknown
