// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import Settings
import Testing

@Suite("setting")
struct SettingTests {
    @Test("the help has the summary, the allowed values, the default and the environment variable")
    func help() {
        #expect(
            Samples.ports.help
                == "Where to listen. Allowed: one port 1–65535, or several separated by commas. Default: 3000. "
                + "Environment: HOST_PORT."
        )
        #expect(
            Samples.address.help
                == "The address to listen on. Allowed: any text. Environment: HOST_ADDRESS."
        )
    }
}
