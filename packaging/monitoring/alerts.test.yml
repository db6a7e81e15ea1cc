# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
#
# Tests of the alerts, for: promtool test rules alerts.test.yml
# Each lists exactly the alerts that fire, shortly before and after their time is over.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: a gateway that does not answer, but no target of another job
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1 0x5}
      - {series: 'up{job="renclave", instance="b"}', values: 1x6}
      - {series: 'up{job="other", instance="c"}', values: 0x6}
    promql_expr_test:
      - {expr: &firing 'count by (alertname, instance) (ALERTS{alertstate="firing"})', eval_time: 2m}
      - {expr: *firing, eval_time: 3m, exp_samples: [{labels: '{alertname="RenclaveDown", instance="a"}', value: 1}]}

  - name: what expires or fills up, but not a missing certificate or a small, empty disk
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x6}
      - {series: 'renclave_certificate_expiry_timestamp_seconds{instance="a"}', values: 86400+0x6}
      - {series: 'renclave_certificate_expiry_timestamp_seconds{instance="b"}', values: 1300000+0x6}
      - {series: 'renclave_certificate_expiry_timestamp_seconds{instance="c"}', values: 0+0x6}
      - {series: 'renclave_disk_free_bytes{instance="a"}', values: 900000000+0x6}
      - {series: 'renclave_disk_free_bytes{instance="b"}', values: 900000000+0x6}
      - {series: 'renclave_disk_size_bytes{instance="a"}', values: 50000000000+0x6}
      - {series: 'renclave_disk_size_bytes{instance="b"}', values: 1000000000+0x6}
      - {series: 'renclave_store_used_ratio{instance="a"}', values: 0.81+0x6}
      - {series: 'renclave_store_used_ratio{instance="b"}', values: 0.8+0x6}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="RenclaveCertificateExpires", instance="a"}', value: 1}
          - {labels: '{alertname="RenclaveDiskLow", instance="a"}', value: 1}
          - {labels: '{alertname="RenclaveStoreFilling", instance="a"}', value: 1}

  - name: gateways under another job name
    interval: 1m
    input_series:
      - {series: 'up{job="vault/renclave", instance="a"}', values: 1x5}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="RenclaveDown"}', value: 1}]}

  - name: an enclave without its key, but not one that restarts and joins
    interval: 1m
    input_series:
      - &up {series: 'up{job="renclave", instance="a"}', values: 1x1500}
      - {series: 'renclave_quorum_key_loaded{instance="a"}', values: 1 0x9}
      - {series: 'renclave_quorum_key_loaded{instance="b"}', values: 1 0 0 1x7}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="RenclaveKeyMissing", instance="a"}', value: 1}]

  - name: an audit log that cannot be written, and one that lags
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_audit_writable{instance="a"}', values: 1 0x3}
      - {series: 'renclave_audit_writable{instance="b"}', values: 1x4}
      - {series: 'renclave_audit_lag_seconds{instance="a"}', values: 0 1 61 121}
      - {series: 'renclave_audit_lag_seconds{instance="b"}', values: 0 31 91 151}
      - {series: 'renclave_audit_lag_seconds{instance="c"}', values: 30x4}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m}
      - expr: *firing
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="RenclaveAccountStuck", instance="a"}', value: 1}
          - {labels: '{alertname="RenclaveAccountStuck", instance="b"}', value: 1}

  - name: a copy of a peer's log that stays behind, but not during a restart
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_audit_copy_lag_seconds{instance="a"}', values: 61+60x6}
      - {series: 'renclave_audit_copy_lag_seconds{instance="b"}', values: 2 62 122 2x4}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - expr: *firing
        eval_time: 5m
        exp_samples: [{labels: '{alertname="RenclaveAuditCopyBehind", instance="a"}', value: 1}]

  - name: a gateway without authentication
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_gateway_unprotected{instance="a"}', values: 1x6}
      - {series: 'renclave_gateway_unprotected{instance="b"}', values: 0x6}
    promql_expr_test:
      - {expr: *firing, eval_time: 4m}
      - expr: *firing
        eval_time: 5m
        exp_samples: [{labels: '{alertname="RenclaveUnprotected", instance="a"}', value: 1}]

  - name: rules that end in 13 days or have ended, but not rules that end in 15 days, nor no rules
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_rules_valid_until_seconds{instance="a"}', values: 1123200x61}
      - {series: 'renclave_rules_valid_until_seconds{instance="b"}', values: 1x61}
      - {series: 'renclave_rules_valid_until_seconds{instance="c"}', values: 1296000x61}
      - {series: 'renclave_rules_valid_until_seconds{instance="d"}', values: 0x61}
    promql_expr_test:
      - {expr: *firing, eval_time: 59m}
      - expr: *firing
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="RenclaveRulesEnd", instance="a"}', value: 1}
          - {labels: '{alertname="RenclaveRulesEnd", instance="b"}', value: 1}

  - name: a grant that ends in 13 days, but not one that ends in 15 days, nor no grant
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_grant_valid_until_seconds{instance="a"}', values: 1123200x61}
      - {series: 'renclave_grant_valid_until_seconds{instance="b"}', values: 1296000x61}
      - {series: 'renclave_grant_valid_until_seconds{instance="c"}', values: 0x61}
    promql_expr_test:
      - {expr: *firing, eval_time: 59m}
      - expr: *firing
        eval_time: 1h
        exp_samples: [{labels: '{alertname="RenclaveGrantEnds", instance="a"}', value: 1}]

  - name: a fleet with budgets and no holder, but not one with a holder, nor one without budgets
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_budgets{namespace="lost", instance="a"}', values: 1x3}
      - {series: 'renclave_grant_held{namespace="lost", instance="a"}', values: 0x3}
      - {series: 'renclave_budgets{namespace="held", instance="b"}', values: 1x3}
      - {series: 'renclave_grant_held{namespace="held", instance="b"}', values: 0x3}
      - {series: 'renclave_grant_held{namespace="held", instance="c"}', values: 1x3}
      - {series: 'renclave_budgets{namespace="plain", instance="d"}', values: 0x3}
      - {series: 'renclave_grant_held{namespace="plain", instance="d"}', values: 0x3}
    promql_expr_test:
      - {expr: *firing, eval_time: 0m}
      - expr: *firing
        eval_time: 1m
        exp_samples: [{labels: '{alertname="RenclaveNoGrant"}', value: 1}]

  - name: servers that wait or cannot write, and a stored grant that is not reported as missing
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_budgets{instance="b"}', values: 1x3}
      - {series: 'renclave_grant_held{instance="b"}', values: 0x3}
      - {series: 'renclave_grant_stored{instance="a"}', values: 1x3}
      - {series: 'renclave_floor_unknown{instance="b"}', values: 1x3}
      - {series: 'renclave_state_unwritable{instance="c"}', values: 1x3}
    promql_expr_test:
      - {expr: *firing, eval_time: 0m}
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="RenclaveGrantLocked", instance="a"}', value: 1}
          - {labels: '{alertname="RenclaveFloorUnknown", instance="b"}', value: 1}
          - {labels: '{alertname="RenclaveStateUnwritable", instance="c"}', value: 1}

  - name: two holders in one fleet, but not a handover between two scrapes
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_grant_held{namespace="two", instance="a"}', values: 1x3}
      - {series: 'renclave_grant_held{namespace="two", instance="b"}', values: 1x3}
      - {series: 'renclave_grant_held{namespace="moves", instance="c"}', values: 1 1 0 0}
      - {series: 'renclave_grant_held{namespace="moves", instance="d"}', values: 0 1 1 1}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m}
      - {expr: *firing, eval_time: 2m, exp_samples: [{labels: '{alertname="RenclaveTwoGrants"}', value: 1}]}

  - name: events that wait for a quarter of an hour, and for an hour those that were given up
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_webhook_waiting{instance="a"}', values: 1x15 0x70}
      - {series: 'renclave_webhook_waiting{instance="b"}', values: 1x10 0x70}
      - {series: 'renclave_webhook_lost{instance="a"}', values: 0x15 1x70}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m}
      - expr: *firing
        eval_time: 15m
        exp_samples: [{labels: '{alertname="RenclaveEventsWait", instance="a"}', value: 1}]
      - expr: *firing
        eval_time: 16m
        exp_samples: [{labels: '{alertname="RenclaveEventsLost", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 77m}

  - name: a budget below a tenth, and a freeze
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_budget_highest_use{instance="a"}', values: 0.9 0.91}
      - {series: 'renclave_frozen{instance="a"}', values: 0 1}
    promql_expr_test:
      - {expr: *firing, eval_time: 0m}
      - expr: *firing
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="RenclaveBudgetLow", instance="a"}', value: 1}
          - {labels: '{alertname="RenclaveFrozen", instance="a"}', value: 1}

  - name: an instance with older rules than its fleet or than before, but not the fleet of another namespace
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_rules_version{job="renclave", instance="a"}', values: 7x5}
      - {series: 'renclave_rules_version{job="renclave", instance="b"}', values: 7 8x4}
      - {series: 'renclave_rules_version{job="renclave", namespace="restarted", instance="c"}', values: 3 0x4}
      - {series: 'renclave_rules_version{job="renclave", namespace="other", instance="d"}', values: 1x5}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m}
      - expr: *firing
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="RenclaveRulesBehind", instance="a"}', value: 1}
          - {labels: '{alertname="RenclaveRulesBehind", instance="c"}', value: 1}

  - name: a first burst of three refusals, for ten minutes, but not two refusals, nor other reasons
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_refusals_total{instance="a", reason="not_permitted"}', values: 0x10 3x15}
      - {series: 'renclave_refusals_total{instance="b", reason="not_permitted"}', values: 0x10 2x15}
      - {series: 'renclave_refusals_total{instance="b", reason="approval_required"}', values: 0x10 9x15}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m}
      - expr: *firing
        eval_time: 11m
        exp_samples: [{labels: '{alertname="RenclaveRefusals", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 22m}

  - name: an operation that waits for a day, but not one that is approved before
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_approvals_waiting{instance="a"}', values: 1x1441}
      - {series: 'renclave_approvals_waiting{instance="b"}', values: 1x1400 0x40}
    promql_expr_test:
      - {expr: *firing, eval_time: 23h59m}
      - expr: *firing
        eval_time: 1d
        exp_samples: [{labels: '{alertname="RenclaveApprovalsWait", instance="a"}', value: 1}]

  - name: a signer that does not answer, but not one that restarts
    interval: 1m
    input_series:
      - *up
      - {series: 'up{job="renclave-signer", instance="a"}', values: 1 0x4}
      - {series: 'up{job="renclave-signer", instance="b"}', values: 1 0 1x3}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m}
      - expr: *firing
        eval_time: 3m
        exp_samples: [{labels: '{alertname="RenclaveSignerDown", instance="a"}', value: 1}]

  - name: signers whose targets have all disappeared, but not one that was replaced
    interval: 1m
    input_series:
      - *up
      - {series: 'up{job="renclave-signer", namespace="one", instance="a"}', values: 1 stale}
      - {series: 'up{job="renclave-signer", namespace="two", instance="b"}', values: 1 stale}
      - {series: 'up{job="renclave-signer", namespace="two", instance="c"}', values: _ 1x4}
    promql_expr_test:
      - {expr: *firing, eval_time: 2m}
      - expr: *firing
        eval_time: 3m
        exp_samples: [{labels: '{alertname="RenclaveSignerDown"}', value: 1}]

  - name: a signer that cannot pay, but not a standby
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x8}
      - {series: 'renclave_signer_can_pay{instance="a"}', values: 1 0x6}
      - {series: 'renclave_signer_can_pay{instance="b"}', values: 0x7}
      - {series: 'renclave_signer_standby{instance="b"}', values: 1x7}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="RenclaveCannotPay", instance="a"}', value: 1}]

  - name: signers without a sender, beside a pair that has one
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x8}
      - {series: 'renclave_signer_sender{instance="a", signer="1"}', values: 1 0x6}
      - {series: 'renclave_signer_sender{instance="b", signer="2"}', values: 0x7}
      - {series: 'renclave_signer_sender{instance="c", signer="2"}', values: 1x7}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="RenclaveNoSender"}', value: 1}]

  - name: a signer without its gateway
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x8}
      - {series: 'renclave_signer_gateway_reachable{instance="a"}', values: 1 0x6}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="RenclaveSignerCutOff", instance="a"}', value: 1}]

  - name: a payment that is late
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x8}
      - {series: 'renclave_signer_oldest_waiting_seconds{instance="a"}', values: 300+60x7}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="RenclavePaymentsLate", instance="a"}', value: 1}]

  - name: an event that the backend does not acknowledge
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x8}
      - {series: 'renclave_signer_oldest_undelivered_event_seconds{instance="a"}', values: 300+60x7}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="RenclaveSignerEventsLate", instance="a"}', value: 1}]

  - name: a journal whose disk is nearly full
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x8}
      - {series: 'renclave_signer_journal_free_bytes{instance="a"}', values: 268435456 268435455x6}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="RenclaveJournalDiskLow", instance="a"}', value: 1}]

  - name: a signer that has been unable to follow the audit log for half an hour
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x32}
      - {series: 'renclave_signer_can_catch_up{instance="a"}', values: 1 0x31}
    promql_expr_test:
      - {expr: *firing, eval_time: 30m}
      - expr: *firing
        eval_time: 31m
        exp_samples: [{labels: '{alertname="RenclaveCannotCatchUp", instance="a"}', value: 1}]

  - name: a signer that has been unable to copy the audit log for half an hour
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x32}
      - {series: 'renclave_signer_audit_copy_current{instance="a"}', values: 1 0x31}
    promql_expr_test:
      - {expr: *firing, eval_time: 30m}
      - expr: *firing
        eval_time: 31m
        exp_samples: [{labels: '{alertname="RenclaveSignerCopyBehind", instance="a"}', value: 1}]

  - name: a second journal that pays from a signer's address
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x7}
      - {series: 'renclave_signer_second_journal{instance="a"}', values: 0 1x6}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="RenclaveSecondJournal", instance="a"}', value: 1}]

  - name: a signer's certificate in its last two weeks
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x8}
      - {series: 'renclave_signer_certificate_expiry_timestamp_seconds{instance="a"}', values: 1209600x7}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="RenclaveSignerCertificateExpires", instance="a"}', value: 1}]

  - name: a stuck payment until it is mined, but none that waits or is on its way
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_signer_payments{instance="a", state="stuck"}', values: 0 1 1 0}
      - {series: 'renclave_signer_payments{instance="b", state="stuck"}', values: 0x3}
      - {series: 'renclave_signer_payments{instance="b", state="sent"}', values: 9x3}
      - {series: 'renclave_signer_payments{instance="b", state="waiting"}', values: 9x3}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m}
      - expr: *firing
        eval_time: 2m
        exp_samples: [{labels: '{alertname="RenclavePaymentStuck", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 3m}

  - name: a wallet that cannot pay its fees, until it is funded
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_signer_lacks_fees{instance="a", address="0x1"}', values: 0 1 1 0}
      - {series: 'renclave_signer_lacks_fees{instance="a", address="0x2"}', values: 0x3}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m}
      - expr: *firing
        eval_time: 2m
        exp_samples: [{labels: '{alertname="RenclaveWalletLacksFees", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 3m}

  - name: a low balance
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x8}
      - {series: 'renclave_signer_balance_low{instance="a"}', values: 0 1x5 0}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
      - expr: *firing
        eval_time: 6m
        exp_samples: [{labels: '{alertname="RenclaveBalanceLow", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 7m}

  - name: a journal that cannot be used
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_signer_journal_usable{instance="a"}', values: 1 0 0 1}
      - {series: 'renclave_signer_journal_usable{instance="b"}', values: 1x3}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m}
      - expr: *firing
        eval_time: 2m
        exp_samples: [{labels: '{alertname="RenclaveJournalUnusable", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 3m}

  - name: a journal that is behind the chain, until it is confirmed
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_signer_needs_confirmation{instance="a", address="0x1"}', values: 0 1 1 0}
      - {series: 'renclave_signer_needs_confirmation{instance="b", address="0x2"}', values: 0x3}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m}
      - expr: *firing
        eval_time: 2m
        exp_samples: [{labels: '{alertname="RenclaveJournalUnconfirmed", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 3m}

  - name: a new unknown outcome for an hour, but no old one, also after a restart
    interval: 1m
    input_series:
      - *up
      - {series: 'renclave_signer_payments{instance="a", state="outcome_unknown"}', values: 1 1 2x70}
      - {series: 'renclave_signer_payments{instance="b", state="outcome_unknown"}', values: 3 stale 3x70}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m}
      - expr: *firing
        eval_time: 2m
        exp_samples: [{labels: '{alertname="RenclaveOutcomeUnknown", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 63m}

  - name: each fault of deposits, until it is mended
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x40}
      - {series: 'renclave_signer_deposits_unverified{instance="a"}', values: 0 1 1 0x37}
      - {series: 'renclave_signer_deposits_block_changed{instance="a"}', values: 0 0 1x12 0x25}
      - {series: 'renclave_signer_deposits_scan_failing{instance="a"}', values: 0 0 1x12 0x25}
      - {series: 'renclave_signer_deposits_highest_known{instance="a"}', values: 1x14 0x5 1x19}
      - {series: 'renclave_signer_deposits_above_budget{instance="a"}', values: 0x19 1x5 0x14}
      - {series: 'renclave_signer_deposits_unexplained{instance="a"}', values: 2x30 0x9}
    promql_expr_test:
      - {expr: *firing, eval_time: 1m}
      - expr: *firing
        eval_time: 2m
        exp_samples: [{labels: '{alertname="RenclaveDepositsUnverified", instance="a"}', value: 1}]
      - expr: *firing
        eval_time: 14m
        exp_samples: [{labels: '{alertname="RenclaveFinalBlockChanged", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 19m}
      - expr: *firing
        eval_time: 20m
        exp_samples: [{labels: '{alertname="RenclaveHighestNumberUnknown", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 24m}
      - expr: *firing
        eval_time: 25m
        exp_samples: [{labels: '{alertname="RenclaveDepositAboveBudget", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 29m}
      - expr: *firing
        eval_time: 30m
        exp_samples: [{labels: '{alertname="RenclaveDepositsUnexplained", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 31m}

  - name: a scan that fails or stands still, but not a chain that takes hours to finalize
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x140}
      - {series: 'renclave_signer_deposits_scan_failing{instance="a"}', values: 1x10 0x129}
      - {series: 'renclave_signer_deposits_behind_seconds{instance="b"}', values: 60+60x131 60x8}
      - {series: 'renclave_signer_deposits_behind_seconds{instance="c"}', values: 30000+60x70 30000+60x69}
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="RenclaveDepositsBehind", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 130m}
      - expr: *firing
        eval_time: 131m
        exp_samples: [{labels: '{alertname="RenclaveDepositsBehind", instance="b"}', value: 1}]
      - {expr: *firing, eval_time: 132m}

  - name: a deposit or a sweep that waits, but not a deposit that is credited within minutes
    interval: 1m
    input_series:
      - {series: 'up{job="renclave", instance="a"}', values: 1x30}
      - {series: 'renclave_signer_deposits_oldest_uncredited_seconds{instance="a"}', values: 0+60x11 0x18}
      - {series: 'renclave_signer_deposits_oldest_uncredited_seconds{instance="b"}', values: 0+60x9 0x20}
      - {series: 'renclave_signer_deposits_oldest_unswept_seconds{instance="a"}', values: 20700+60x21 0x8}
    promql_expr_test:
      - {expr: *firing, eval_time: 10m}
      - expr: *firing
        eval_time: 11m
        exp_samples: [{labels: '{alertname="RenclaveDepositsUncredited", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 20m}
      - expr: *firing
        eval_time: 21m
        exp_samples: [{labels: '{alertname="RenclaveDepositsUnswept", instance="a"}', value: 1}]
      - {expr: *firing, eval_time: 22m}
