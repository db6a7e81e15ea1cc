# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors

apiVersion: v2
name: renclave
description: A fleet of renclave instances that share a quorum key
type: application
version: 0.5.0
appVersion: "0.5.0"
kubeVersion: ">=1.25.0-0"
