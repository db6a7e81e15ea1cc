// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

/// Whether the application is restarted after it ends.
package enum RestartPolicy: String, Equatable, Sendable {
    case never = "Never"
    case always = "Always"
}
