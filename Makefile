# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors

SHELL := /bin/bash
.DEFAULT_GOAL := help
.NOTPARALLEL:

PRODUCTS := renclave-host renclave-enclave renclave-enclave-dev renclave-enclave-server renclave genesis_key_generator
SWIFT_SOURCES := Sources Tests Fuzz Benchmarks Package.swift
RELEASE_DIR = $(shell swift build -c release --show-bin-path)
DEBUG_DIR = $(shell swift build --show-bin-path)
PYTEST := .build/python/bin/python -B -m pytest
PREFIX ?= /usr/local

.PHONY: help setup setup-to-build setup-debian setup-to-test build build-pair build-trial dev-build run trial-key run-vm
.PHONY: run-enclave run-host docker-build docker-test setup-machine image archive test-nitro
.PHONY: install uninstall deb test-deb test-server
.PHONY: demo docs setup-to-release release test-release test-reproducible
.PHONY: test test-flow test-thresholds test-forwarding test-fleet test-network test-chart test-machine
.PHONY: test-long test-swift test-system test-documents test-openapi
.PHONY: fuzz fmt lint clippy bench clean

help: ## List the targets (default)
	@sed -n 's/^\([a-z-]*\):[^#]*## \(.*\)/\1|\2/p' $(firstword $(MAKEFILE_LIST)) | \
	while IFS='|' read -r name text; do printf '  make %-17s %s\n' "$$name" "$$text"; done

setup: ## Install missing tools and libraries, also those of the tests (Debian 12)
	@scripts/setup.sh

setup-to-build:
	@scripts/setup.sh --check --build-only || scripts/setup.sh --build-only

setup-machine:
	@scripts/setup.sh --check --machine || scripts/setup.sh --machine

setup-debian:
	@scripts/setup.sh --check --debian-only || scripts/setup.sh --debian-only

setup-to-test:
	@scripts/setup.sh --check || $(MAKE) --no-print-directory setup

setup-to-release:
	@scripts/setup.sh --check --release || scripts/setup.sh --release

build: setup-to-build ## Build the release executables
	@scripts/build.sh $(PRODUCTS)
	@scripts/check/imports.sh --release

dev-build: setup-to-build ## Build everything in debug mode
	@scripts/build.sh --debug

build-pair: setup-to-build
	@scripts/build.sh renclave-enclave-dev renclave-host

# The tool is built with the pair, because that keeps all cores busy.
build-trial: setup-to-build
	@scripts/build.sh renclave-enclave-dev renclave-host renclave

demo: build-trial ## Show a payment, a limit, an approval and a freeze, with real processes
	@exec "$(RELEASE_DIR)/renclave" demo

run: build-trial ## Run the enclave and the gateway together; Ctrl-C stops both
	@exec scripts/run.sh "$(RELEASE_DIR)"

# "make run" has built the tool, and even a build with nothing to do takes ten seconds.
trial-key: ## Give the instance of "make run" a quorum key, to try wallets
	@[ -x .build/release/renclave ] || $(MAKE) --no-print-directory build-trial
	@scripts/trial-key.sh "$(CURDIR)/.build/release/renclave" .build/trial

run-vm: setup-machine build-trial ## Run the enclave alone in a virtual machine, and the gateway here; Ctrl-C stops both
	@exec scripts/run.sh --machine "$(RELEASE_DIR)"

run-enclave: build-pair ## Run the development enclave alone
	@exec "$(RELEASE_DIR)/renclave-enclave-dev"

run-host: build-pair ## Run the gateway alone
	@exec "$(RELEASE_DIR)/renclave-host"

test: setup-debian ## Build everything, then run all tests and checks
	@scripts/test.sh

test-long: setup-debian ## Run the random tests with more cases, for about 20 minutes
	@scripts/test.sh --long

test-swift: setup-to-test ## Run the Swift tests (ARGS='--filter NAME': options of "swift test")
	@scripts/build.sh --test $(ARGS)

test-system: setup-to-test dev-build ## Run the Python tests (ARGS='-n 2 -k WORDS': options of pytest)
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" $(PYTEST) $(ARGS)

test-flow: setup-to-test dev-build ## Test the life cycle of a quorum key, from genesis to recovery
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" scripts/test_complete_tee_flow.sh

test-thresholds: setup-to-test dev-build ## Test quorums of 2 of 3, 7 of 7 and 3 of 5
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" scripts/test_threshold_configurations.sh

test-forwarding: setup-to-test dev-build ## Test forwarding a quorum key between instances
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" scripts/test_tee_to_tee_key_sharing.sh
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" scripts/test_tee_chain.sh

test-fleet: setup-to-test dev-build ## Test three instances behind HAProxy: crashes, restarts, a new release
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" $(PYTEST) Tests/System/deployment/test_fleet.py

test-network: setup-to-test dev-build ## Test the TAP device and the network test, in separate network namespaces
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" scripts/test/tap-network.sh
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" scripts/test/network-api.sh

test-chart: setup-to-test dev-build ## Test the Helm chart and its pods, without Kubernetes
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" $(PYTEST) Tests/System/deployment/test_chart*.py

test-machine: setup-to-test dev-build ## Test an enclave that is alone in a virtual machine
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" $(PYTEST) Tests/System/deployment/test_{image,machine}.py

test-openapi: setup-to-test dev-build ## Check a running instance against its OpenAPI document, with schemathesis
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" scripts/test/openapi.sh

test-documents: setup-to-test dev-build ## Run the commands in the documentation
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" scripts/test/documents.sh docs/reference/api-walkthrough.md
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" scripts/test/documents.sh docs/operating/ceremony-steps.md

docker-build: ## Build the container image (ARGS='--prebuilt .build/release' uses existing executables)
	@docker/scripts/build-image.sh $(ARGS)

docker-test: setup-to-test dev-build ## Test the container image: contents, API, ceremonies, compose
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" docker/scripts/test-image.sh

image: setup-to-build ## Build the image for AWS Nitro, and its measurements (ENCLAVE=FILE uses an executable)
	@scripts/setup.sh --check --image || scripts/setup.sh --image
	@$(if $(ENCLAVE),true,scripts/build.sh renclave-enclave)
	@scripts/machine/build-kernel.sh .build/image/kernel
	@scripts/machine/image.py .build/image/kernel "$(or $(ENCLAVE),$(RELEASE_DIR)/renclave-enclave)" .build/image $(ARGS)

archive: build ## Pack the gateway, the tools and the units for a Nitro enclave's parent, in .build/archive
	@scripts/package/build-archive.sh

test-nitro: image archive ## Test image and archive, and production's rules, in QEMU's emulation of a Nitro enclave
	@scripts/setup.sh --check --nitro || scripts/setup.sh --nitro
	@scripts/build.sh renclave-enclave-rehearsal
	@scripts/machine/build-qemu.sh .build/machine/qemu-nitro
	@RENCLAVE_BIN_DIR="$(RELEASE_DIR)" $(PYTEST) Tests/System/nitro

fuzz: setup-to-build ## Fuzz every decoder (ARGS=60: seconds for each)
	@scripts/fuzz.sh $(ARGS)

docs: setup-to-test ## Build the manual as a site, and check its links
	@scripts/docs/build.sh

fmt: ## Format the Swift sources in place
	@swift format -i -p -r $(SWIFT_SOURCES)

lint: setup-to-test ## Check format, lengths, texts, scripts, workflows, Python's types and imports, without a build
	@swift format lint -s -p -r $(SWIFT_SOURCES)
	@scripts/check/format.sh
	@scripts/check/scripts.sh
	@scripts/check/docs.sh
	@scripts/check/promises.py
	@scripts/docs/build.sh >/dev/null
	@scripts/check/imports.sh --sources
	@scripts/check/lengths.py
	@scripts/check/enclave_lines.py

clippy: lint ## The same as lint

install: ## Install what "make build" built, with its services (DESTDIR, PREFIX=/usr/local)
	@DESTDIR="$(DESTDIR)" PREFIX="$(PREFIX)" scripts/package/install.sh

uninstall: ## Remove what "make install" installed
	@DESTDIR="$(DESTDIR)" PREFIX="$(PREFIX)" scripts/package/install.sh --uninstall

deb: build ## Build the Debian packages renclave-server and renclave in .build/deb
	@scripts/package/build-deb.sh

test-deb: deb ## Test the Debian packages in a booted container (needs root, podman, debootstrap)
	@scripts/test/deb.sh

release: setup-to-release build image ## Write all files of a release into .build/release-files
	@scripts/package/release.sh

test-release: ## Install the packages of "make release" in a fresh Debian 12, and run the demo (needs root, debootstrap)
	@scripts/test/fresh-debian.sh

test-reproducible: setup-to-build ## Build the enclaves in two folders, and compare their bytes
	@scripts/package/reproduce.sh

test-server: build ## Test docs/start/production.md in QEMU with a software TPM: power cuts, an upgrade (needs root)
	@scripts/setup.sh --check --server || scripts/setup.sh --server
	@RENCLAVE_BIN_DIR="$(RELEASE_DIR)" $(PYTEST) --capture=no Tests/System/production

bench: build ## Measure the speed (ARGS=--signing-only: only signatures under rules)
	@scripts/setup.sh --check --bench || scripts/setup.sh --bench
	@scripts/build.sh curve-floor
	@.build/python/bin/python scripts/bench/bench.py $(ARGS)

clean: ## Remove all build output
	@rm -rf .build
