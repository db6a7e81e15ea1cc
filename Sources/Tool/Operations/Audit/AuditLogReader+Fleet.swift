// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

import AuditReader
import GatewayAPI
import Members
