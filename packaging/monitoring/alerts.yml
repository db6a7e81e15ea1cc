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
          summary: "Prometheus can't scrape the gateway, or the renclave job has no targets. Check that the gateway is running."
          steps: docs/operating/alerts.md#renclavedown
      - alert: RenclaveKeyMissing
        expr: renclave_quorum_key_loaded == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The enclave doesn't have the quorum key, or isn't responding. Run renclave status."
          steps: docs/operating/alerts.md#renclavekeymissing
      - alert: RenclaveAccountStuck
        expr: renclave_audit_writable == 0 or renclave_audit_lag_seconds > 30
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The audit log isn't being written, so signing has stopped. Check the disk and the enclave."
          steps: docs/operating/alerts.md#renclaveaccountstuck
      - alert: RenclaveAuditCopyBehind
        expr: renclave_audit_copy_lag_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A peer's audit log is not being copied, so its new entries may exist on only one disk."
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
          summary: "The rules expire within two weeks, or have expired. Have a member run renclave rules renew --propose."
          steps: docs/operating/alerts.md#renclaverulesend
      - alert: RenclaveGrantEnds
        expr: (renclave_grant_valid_until_seconds > 0) - time() < 14 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The budget grant expires within two weeks. Have a member run renclave rules renew --propose."
          steps: docs/operating/alerts.md#renclavegrantends
      - alert: RenclaveCertificateExpires
        expr: (renclave_certificate_expiry_timestamp_seconds != 0) - time() < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A TLS certificate expires within two weeks. Replace it."
          steps: docs/operating/alerts.md#renclavecertificateexpires
      - alert: RenclaveDiskLow
        expr: renclave_disk_free_bytes < clamp_min(clamp_max(renclave_disk_size_bytes / 5, 2^30), 100 * 2^20)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A disk is nearly full, and a full one stops signing. Enlarge it, or run renclave audit archive."
          steps: docs/operating/alerts.md#renclavedisklow
      - alert: RenclaveStoreFilling
        expr: renclave_store_used_ratio > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The inbox, its rejections or the copies of a peer's log have used over 80% of their space."
          steps: docs/operating/alerts.md#renclavestorefilling
      - alert: RenclaveNoGrant
        expr: max by (job, namespace) (renclave_grant_held) == 0 and on (job, namespace) max by (job, namespace) (renclave_budgets) > 0 unless on (job, namespace) renclave_grant_stored == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No enclave holds the grant, so nothing can be signed under rules with budgets. Bring the grant holder back online, or run renclave budget grant."
          steps: docs/operating/alerts.md#renclavenogrant
      - alert: RenclaveGrantLocked
        expr: renclave_grant_stored == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The server that stores the grant is locked, and will lose the grant within an hour. Run renclave unlock."
          steps: docs/operating/alerts.md#renclavegrantlocked
      - alert: RenclaveFloorUnknown
        expr: renclave_floor_unknown == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A restarted server can't sign until a peer confirms its rules. Start a peer, or run renclave unlock."
          steps: docs/operating/alerts.md#renclavefloorunknown
      - alert: RenclaveStateUnwritable
        expr: renclave_state_unwritable == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A server can't write its state, so it has stopped signing. Free up space in STATE_DIRECTORY, or repair the disk."
          steps: docs/operating/alerts.md#renclavestateunwritable
      - alert: RenclaveTwoGrants
        expr: sum by (job, namespace) (renclave_grant_held) > 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "More than one enclave holds a grant, so each can spend the full budgets. Run renclave budget show."
          steps: docs/operating/alerts.md#renclavetwogrants
      - alert: RenclaveEventsWait
        expr: renclave_webhook_waiting > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "WEBHOOK_URL isn't accepting events. Queued events will be lost if the gateway stops. Check the gateway's log for the cause."
          steps: docs/operating/alerts.md#renclaveeventswait
      - alert: RenclaveEventsLost
        expr: increase(renclave_webhook_lost[1h]) > 0
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "Some events couldn't be delivered to WEBHOOK_URL and were dropped. Run renclave status and renclave inbox."
          steps: docs/operating/alerts.md#renclaveeventslost
      - alert: RenclaveBudgetLow
        expr: renclave_budget_highest_use > 0.9
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "A budget has less than 10% left. Run renclave budget show and renclave audit show."
          steps: docs/operating/alerts.md#renclavebudgetlow
      - alert: RenclaveFrozen
        expr: renclave_frozen == 1
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "A freeze has stopped all signing. Find the cause, then have the members run renclave unfreeze."
          steps: docs/operating/alerts.md#renclavefrozen
      - alert: RenclaveRulesBehind
        expr: renclave_rules_version < on (job, namespace) group_left max by (job, namespace) (max_over_time(renclave_rules_version[1d]))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "This instance doesn't have the latest rules, or doesn't have the quorum key. Run renclave status."
          steps: docs/operating/alerts.md#renclaverulesbehind
      - alert: RenclaveRefusals
        expr: sum by (instance) (increase(renclave_refusals_total{reason="not_permitted"}[10m])) >= 3
        for: 0m
        labels: {severity: warning}
        annotations:
          summary: "A caller keeps sending requests that no rule permits. Run renclave audit show."
          steps: docs/operating/alerts.md#renclaverefusals
      - alert: RenclaveApprovalsWait
        expr: renclave_approvals_waiting > 0
        for: 1d
        labels: {severity: info}
        annotations:
          summary: "Requests have been waiting for approval for a day. Run renclave inbox."
          steps: docs/operating/alerts.md#renclaveapprovalswait
  - name: renclave-signer
    rules:
      - alert: RenclaveSignerDown
        # absent() would also fire for a company that has no signer.
        expr: >-
          up{job="renclave-signer"} == 0
          or max by (job, namespace) (max_over_time(up{job="renclave-signer"}[1d])) unless on (job, namespace) up
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus can't scrape the signer, so its other alerts won't fire. Check that the signer is running."
          steps: docs/operating/alerts.md#renclavesignerdown
      - alert: RenclaveCannotPay
        expr: renclave_signer_can_pay == 0 unless on (job, namespace, instance) renclave_signer_standby == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The signer cannot pay on this chain. Its log names the node, gateway, rules or journal at fault."
          steps: docs/operating/alerts.md#renclavecannotpay
      - alert: RenclaveNoSender
        expr: max by (job, namespace, signer) (renclave_signer_sender) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "None of the signers that share a journal is sending. Check their logs and the database."
          steps: docs/operating/alerts.md#renclavenosender
      - alert: RenclaveSignerCutOff
        expr: renclave_signer_gateway_reachable == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A signer cannot reach its gateway, or its token is refused. Check its log."
          steps: docs/operating/alerts.md#renclavesignercutoff
      - alert: RenclavePaymentsLate
        expr: renclave_signer_oldest_waiting_seconds > 300 unless on (job, namespace, instance) renclave_signer_standby == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A payment has waited ten minutes for something other than approvals. Run renclave payments --only waiting."
          steps: docs/operating/alerts.md#renclavepaymentslate
      - alert: RenclaveSignerEventsLate
        expr: renclave_signer_oldest_undelivered_event_seconds > 300 unless on (job, namespace, instance) renclave_signer_standby == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The signer's webhook hasn't acknowledged an event for ten minutes. Check the signer's log."
          steps: docs/operating/alerts.md#renclavesignereventslate
      - alert: RenclaveCannotCatchUp
        expr: renclave_signer_can_catch_up == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The audit log is unreadable or has a gap, so only the journal keeps an ID from being paid twice."
          steps: docs/operating/alerts.md#renclavecannotcatchup
      - alert: RenclaveSignerCopyBehind
        expr: renclave_signer_audit_copy_current == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The signer has stopped copying the audit log, for example because its disk is nearly full."
          steps: docs/operating/alerts.md#renclavesignercopybehind
      - alert: RenclaveSecondJournal
        expr: renclave_signer_second_journal == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A signer with another journal pays from the same address. That is safe, but slow."
          steps: docs/operating/alerts.md#renclavesecondjournal
      - alert: RenclaveJournalDiskLow
        expr: renclave_signer_journal_free_bytes < 256 * 1024 * 1024
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The journal's disk has less than 256 MiB left. Payments stop when it's full."
          steps: docs/operating/alerts.md#renclavejournaldisklow
      - alert: RenclaveSignerCertificateExpires
        expr: (renclave_signer_certificate_expiry_timestamp_seconds > 0) - time() < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The signer's TLS certificate has less than 14 days left. Renew it."
          steps: docs/operating/alerts.md#renclavesignercertificateexpires
      - alert: RenclavePaymentStuck
        expr: renclave_signer_payments{state="stuck"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A payment hasn't been mined and is blocking later payments from the same address. Run renclave payments."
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
          summary: "A wallet's balance is below --low-balance, or can't be read. Run renclave balance."
          steps: docs/operating/alerts.md#renclavebalancelow
      - alert: RenclaveJournalUnusable
        expr: renclave_signer_journal_usable == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The signer's journal is damaged, from a newer release, full or unreachable, so no payments are being sent. Do not delete the journal."
          steps: docs/operating/alerts.md#renclavejournalunusable
      - alert: RenclaveJournalUnconfirmed
        expr: renclave_signer_needs_confirmation == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The journal may be missing payments from this address, so new payment IDs are rejected. Compare the journal with the chain."
          steps: docs/operating/alerts.md#renclavejournalunconfirmed
      - alert: RenclaveOutcomeUnknown
        expr: renclave_signer_payments{state="outcome_unknown"} > min_over_time(renclave_signer_payments{state="outcome_unknown"}[1h])
        for: 0m
        labels: {severity: critical}
        annotations:
          summary: "The signer cannot tell whether a payment was made. Look it up on-chain before you pay again."
          steps: docs/operating/alerts.md#renclaveoutcomeunknown

  # Only a signer that watches deposits has these series, and only while it sends.
  - name: renclave-deposits
    rules:
      - alert: RenclaveDepositsUnverified
        expr: renclave_signer_deposits_unverified > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A deposit or an address in the journal failed verification. Someone may have changed the journal."
          steps: docs/operating/deposit-alerts.md#renclavedepositsunverified
      - alert: RenclaveFinalBlockChanged
        expr: renclave_signer_deposits_block_changed == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A final block has changed, so the signer has stopped reading deposits on this chain. Check the node."
          steps: docs/operating/deposit-alerts.md#renclavefinalblockchanged
      - alert: RenclaveDepositsBehind
        # Some chains take hours to finalize, so only growth counts.
        expr: >-
          (renclave_signer_deposits_scan_failing == 1
          or renclave_signer_deposits_behind_seconds - min_over_time(renclave_signer_deposits_behind_seconds[3h]) > 7200)
          unless renclave_signer_deposits_block_changed == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The signer isn't reading new deposits on this chain. Run renclave deposits."
          steps: docs/operating/deposit-alerts.md#renclavedepositsbehind
      - alert: RenclaveHighestNumberUnknown
        expr: renclave_signer_deposits_highest_known == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The backend isn't sending its highest customer number, or sends one below a funded address."
          steps: docs/operating/deposit-alerts.md#renclavehighestnumberunknown
      - alert: RenclaveDepositsUncredited
        expr: renclave_signer_deposits_oldest_uncredited_seconds > 300
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The backend has neither credited nor held a deposit for ten minutes. Run renclave deposits."
          steps: docs/operating/deposit-alerts.md#renclavedepositsuncredited
      - alert: RenclaveDepositsUnexplained
        expr: renclave_signer_deposits_unexplained > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "A deposit address's transfers don't add up to its balance, so its deposits aren't offered."
          steps: docs/operating/deposit-alerts.md#renclavedepositsunexplained
      - alert: RenclaveDepositAboveBudget
        expr: renclave_signer_deposits_above_budget > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A deposit is larger than the whole budget for sweeps, so it stays on its address."
          steps: docs/operating/deposit-alerts.md#renclavedepositabovebudget
      - alert: RenclaveDepositsUnswept
        expr: renclave_signer_deposits_oldest_unswept_seconds > 6 * 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A sweep has been due for six hours. Run renclave deposits to see why it waits."
          steps: docs/operating/deposit-alerts.md#renclavedepositsunswept
