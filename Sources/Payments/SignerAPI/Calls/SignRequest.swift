// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

package import Contract
import Networks
import Protocol

/// The bodies of the signer's `sign` and `sign/batch`. They have one field more than the gateway's.
package enum SignRequest {
    /// It never reaches the gateway.
    package static let replacesExpired = Field(
        "replaces_expired", WalletCalls.request.content(.transaction).form,
        """
        The `transaction` that was last signed with this `payment_id`. Send it only if you know that it has expired \
        and was never mined.
        """)

    private static let paymentID = Field(
        WalletCalls.request.paymentID.name, WalletCalls.request.paymentID.form,
        """
        The caller's ID for the payment, shown to approvers and in the audit log. The signer refuses a second \
        transaction for it that could be mined beside the first.
        """)

    /// Those of one request.
    package static let fields = Fields(
        WalletCalls.sign.request.all.map { $0.name == paymentID.name ? paymentID : $0 } + [replacesExpired])

    static let fieldsOfBatch = Fields(
        [SignBatch.requests.reading(List(Object(fields), Limits.batchRequests))] + WalletCalls.sourceFields.all)
}
