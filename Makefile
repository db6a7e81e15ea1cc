# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors

SHELL := /bin/bash
.DEFAULT_GOAL := help
.NOTPARALLEL:

PAIR := renclave-enclave-dev renclave-host
PRODUCTS := $(PAIR) renclave-enclave renclave-enclave-server renclave genesis_key_generator
SWIFT_SOURCES := Sources Tests Fuzz Benchmarks Package.swift
RELEASE_DIR = $(shell swift build -c release --show-bin-path)
DEBUG_DIR = $(shell swift build --show-bin-path)
PYTEST := .build/python/bin/python -m pytest
PREFIX ?= /usr/local

# A trial uses the debug build, which takes far less time and which the tests reuse.
ifdef OPTIMIZED
TRIAL_BUILD := scripts/build.sh
TRIAL_DIR := $(CURDIR)/.build/release
else
TRIAL_BUILD := scripts/build.sh --quick
TRIAL_DIR := $(CURDIR)/.build/debug
endif

# Scripts and tests use the distribution's Python, also if another one is first on the PATH. Setup creates the link.
export PATH := $(CURDIR)/.build/system-python:$(PATH)

.PHONY: help help-all setup setup-to-build setup-debian setup-to-test setup-machine setup-guests setup-to-release
.PHONY: build build-pair build-trial dev-build run trial-key run-vm run-enclave run-host demo sandbox
.PHONY: docker-build docker-test image archive install uninstall deb docs release test-release test-reproducible
.PHONY: release-image test-release-image
.PHONY: test test-rest test-all check snapshots
.PHONY: test-flow test-thresholds test-forwarding test-fleet test-network test-chart
.PHONY: test-long test-swift test-system test-documents test-openapi
.PHONY: test-platforms test-debian-12 test-debian-13 test-dockerfile test-deb test-docker test-server test-machine
.PHONY: test-kubelet test-nitro test-upgrade fuzz fmt lint clippy bench clean

# A target's description follows "##". The groups below say where it is listed.
COMMON := run sandbox demo build install test check lint fmt clean
GROUPS := RUNNING BUILDING TESTING SLOW_TESTS TOPIC_TESTS PLATFORM_TESTS RELEASING
RUNNING := run sandbox demo trial-key run-enclave run-host run-vm
BUILDING := setup build dev-build install uninstall docker-build docs clean
TESTING := test test-rest test-all check lint clippy fmt snapshots test-swift test-system
SLOW_TESTS := test-long test-upgrade fuzz bench
TOPIC_TESTS := test-flow test-thresholds test-forwarding test-fleet test-network test-chart test-openapi
TOPIC_TESTS += test-documents docker-test
PLATFORM_TESTS := test-platforms test-debian-12 test-debian-13 test-dockerfile test-deb test-docker test-kubelet
PLATFORM_TESTS += test-server test-machine test-nitro
RELEASING := deb image archive release release-image test-release test-release-image test-reproducible
describe = for name in $(1); do printf '  make %-18s %s\n' "$$name" \
	"$$(sed -n "s/^$$name:[^\#]*\#\# //p" $(firstword $(MAKEFILE_LIST)))"; done

help:
	@$(call describe,$(COMMON) help-all)

help-all: ## List all targets, by topic
	@$(foreach group,$(GROUPS),printf '\n%s\n' '$(subst _, ,$(group))'; $(call describe,$($(group)));)

setup: ## Install missing tools and libraries, including test dependencies (Debian 12 or 13)
	@scripts/setup.sh

setup-to-build:
	@scripts/setup.sh --quiet --build-only

setup-machine:
	@scripts/setup.sh --quiet --machine

setup-debian:
	@scripts/setup.sh --quiet --debian-only

setup-to-test:
	@scripts/setup.sh --quiet

setup-guests:
	@scripts/setup.sh --quiet --server

setup-to-release:
	@scripts/setup.sh --quiet --release

build: setup-to-build ## Build the release executables
	@scripts/build.sh AllPrograms $(PRODUCTS)
	@scripts/check/imports.sh --release

dev-build: setup-to-build ## Build everything in debug mode
	@scripts/build.sh --debug

build-pair: setup-to-build
	@$(TRIAL_BUILD) TrialPair $(PAIR)

build-trial: setup-to-build
	@$(TRIAL_BUILD) TrialPair $(PAIR) renclave

sandbox: build-trial ## Start a sandbox for test payments, with a simulated chain (ARGS='-- bash': run a command in it)
	@exec "$(TRIAL_DIR)/renclave" sandbox $(ARGS)

demo: build-trial ## Show a payment, a limit, an approval and a freeze, with real processes
	@exec "$(TRIAL_DIR)/renclave" demo

run: build-pair ## Run the enclave and the gateway together; Ctrl-C stops both (OPTIMIZED=1: the release build)
	@exec scripts/run.sh "$(TRIAL_DIR)"

trial-key: build-trial ## Build the tool, and load a quorum key into the "make run" instance, to try wallets
	@scripts/trial-key.sh "$(TRIAL_DIR)/renclave" .build/trial

run-vm: setup-machine build-pair ## Run the enclave alone in a virtual machine, and the gateway here; Ctrl-C stops both
	@exec scripts/run.sh --machine "$(TRIAL_DIR)"

run-enclave: build-pair ## Run the development enclave alone
	@exec "$(TRIAL_DIR)/renclave-enclave-dev"

run-host: build-pair ## Run the gateway alone
	@exec "$(TRIAL_DIR)/renclave-host"

test: ## Run the first tier of tests: decisions, released fixtures, and journeys (LINT=1: also lint)
	@scripts/setup.sh --quiet $(if $(LINT),,--first-tier) --debian-only
	@scripts/test.sh --first-tier $(if $(LINT),--lint)

test-rest: setup-debian ## Run the second tier of tests, and compile the fuzz targets
	@scripts/test.sh --second-tier

test-all: setup-debian ## Run both tiers
	@scripts/test.sh --both-tiers

check: $(if $(AREA),setup-debian) ## Lint the changed files, and run both tiers of AREA=NAME (without one: list them)
ifneq ($(AREA),)
	@scripts/test.sh "$(AREA)"
else
	@awk -F '[]["]' '/^\[/ { name = $$2 } /^subject/ { printf "  make check AREA=%-11s %s\n", name, $$2 }' \
		Tests/areas.toml
endif

snapshots: setup-debian ## Rewrite the tests' expected texts and the generated reference pages
	@scripts/test.sh --snapshots

test-long: setup-debian ## Run the random tests with more cases, for several hours
	@scripts/test.sh --long

PREVIOUS_RELEASE := 987fb6d4
test-upgrade: setup-to-test dev-build ## Test an upgrade from the previous release (RELEASED=FOLDER: its executables)
ifndef RELEASED
	@test -d .build/$(PREVIOUS_RELEASE) || \
		{ mkdir .build/$(PREVIOUS_RELEASE) && git archive $(PREVIOUS_RELEASE) | tar -x -C .build/$(PREVIOUS_RELEASE); }
	@$(MAKE) --no-print-directory -C .build/$(PREVIOUS_RELEASE) dev-build
endif
	@RENCLAVE_RELEASED_BIN_DIR="$(abspath $(or $(RELEASED),.build/$(PREVIOUS_RELEASE)/.build/debug))" \
		RENCLAVE_BIN_DIR="$(DEBUG_DIR)" $(PYTEST) Tests/System/upgrade $(ARGS)

test-swift: setup-to-test ## Run the Swift tests (ARGS='--filter NAME': options for "swift test")
	@scripts/build.sh --test $(ARGS)

test-system: setup-to-test dev-build ## Run the Python tests (ARGS='-n 2 -k WORDS': options for pytest)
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

test-chart: setup-to-test dev-build ## Test the Helm chart on Kubernetes' control plane, and its pods as local processes
	@scripts/setup.sh --quiet --cluster
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" $(PYTEST) Tests/System/deployment/test_chart*.py \
		Tests/System/platforms/test_control_plane.py

test-openapi: setup-to-test dev-build ## Check a running instance against its OpenAPI document, with schemathesis
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" $(PYTEST) Tests/System/gateway/test_openapi.py

test-documents: setup-to-test dev-build ## Run the commands in the documentation
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" $(PYTEST) Tests/System/project/test_documents.py

docker-build: ## Build the container image (ARGS='--prebuilt .build/release' uses existing executables)
	@docker/scripts/build-image.sh $(ARGS)

docker-test: setup-to-test dev-build ## Test the container image on this machine's engine
	@RENCLAVE_BIN_DIR="$(DEBUG_DIR)" docker/scripts/test-image.sh

image: setup-to-build ## Build the image for AWS Nitro, and its measurements (ENCLAVE=FILE uses an executable)
	@scripts/setup.sh --quiet --image
	@$(if $(ENCLAVE),true,scripts/build.sh renclave-enclave)
	@scripts/machine/build-kernel.sh .build/image/kernel
	@scripts/machine/image.py .build/image/kernel "$(or $(ENCLAVE),$(RELEASE_DIR)/renclave-enclave)" .build/image $(ARGS)

archive: build ## Pack the gateway, the tools and the units for a Nitro enclave's parent, in .build/archive
	@scripts/package/build-archive.sh

fuzz: setup-to-build ## Fuzz every decoder (ARGS=60: seconds per decoder)
	@scripts/fuzz.sh $(ARGS)

docs: setup-to-test ## Build the manual as a site, and check its links
	@scripts/docs/build.sh

fmt: ## Format the Swift sources in place
	@swift format -i -p -r $(SWIFT_SOURCES)

lint: setup-to-test ## Check formatting, lengths, texts, scripts, workflows, types and imports, without building
	@scripts/check/lint.sh

clippy: lint ## The same as lint

install: ## Install what "make build" built, with its services (DESTDIR, PREFIX=/usr/local)
	@DESTDIR="$(DESTDIR)" PREFIX="$(PREFIX)" scripts/package/install.sh

uninstall: ## Remove what "make install" installed
	@DESTDIR="$(DESTDIR)" PREFIX="$(PREFIX)" scripts/package/install.sh --uninstall

deb: build ## Build the Debian packages renclave-server and renclave in .build/deb
	@scripts/setup.sh --quiet --packages
	@scripts/package/build-deb.sh

release: setup-to-release build image ## Write all release files into .build/release-files (KEY=FILE signs them)
	@RENCLAVE_SIGNING_KEY="$(KEY)" scripts/package/release.sh

release-image: FILES = .build/release-files
release-image: ## Add the container image to those files; needs Docker, but no compiler (KEY=FILE signs them again)
	@RENCLAVE_SIGNING_KEY="$(KEY)" scripts/package/release-image.sh "$(FILES)"

test-release-image: setup-guests ## Build that image on Docker in QEMU, and install it there by the manual (needs root)
	@RENCLAVE_BIN_DIR="$(RELEASE_DIR)" $(PYTEST) --capture=no Tests/System/platforms/test_release_image.py

test-release: setup-guests ## Install the "make release" packages on Debian 12 and 13, and run the demo (needs root)
	@scripts/platforms/packages.sh bookworm .build/release-files
	@scripts/platforms/packages.sh trixie .build/release-files

test-reproducible: setup-to-build ## Build the enclaves in two folders, and compare their bytes
	@scripts/package/reproduce.sh

test-platforms: ## Run the next nine targets, which need root and take hours (PARTS='deb docker': only these)
	@scripts/platforms/run.sh $(PARTS)

test-debian-12: setup-guests ## Run "make run" and "make test" in a Debian 12 that has only make and Swift
	@scripts/platforms/stock-debian.sh 12

test-debian-13: setup-guests ## Run "make setup" and "make demo" in a Debian 13 that has only make and Swift
	@scripts/platforms/stock-debian.sh 13

test-dockerfile: setup-guests ## Run the Dockerfile's build stage in a minimal Debian 12
	@scripts/platforms/dockerfile.py

test-deb: setup-guests deb ## Test the Debian packages on Debian 12 and 13, with their services in QEMU
	@$(PYTEST) --capture=no Tests/System/platforms/test_packages.py

test-docker: setup-guests build ## Test the image, compose and the members' wrapper on Docker in QEMU
	@RENCLAVE_BIN_DIR="$(RELEASE_DIR)" $(PYTEST) --capture=no Tests/System/platforms/test_docker.py

test-kubelet: setup-guests build ## Test the Helm chart's pods under a kubelet in QEMU (needs micromamba)
	@scripts/setup.sh --quiet --node
	@RENCLAVE_REQUIRE_TOOLS=1 RENCLAVE_BIN_DIR="$(RELEASE_DIR)" $(PYTEST) --capture=no \
		Tests/System/platforms/test_kubelet.py

test-server: setup-guests build ## Test docs/start/production.md in QEMU with a software TPM: power cuts, an upgrade
	@RENCLAVE_BIN_DIR="$(RELEASE_DIR)" $(PYTEST) --capture=no Tests/System/production

test-machine: setup-to-test setup-machine build ## Test an enclave that is alone in a virtual machine
	@RENCLAVE_REQUIRE_TOOLS=1 RENCLAVE_BIN_DIR="$(RELEASE_DIR)" $(PYTEST) Tests/System/platforms/test_machine.py

test-nitro: image archive ## Test image and archive, and production's rules, in QEMU's emulation of a Nitro enclave
	@scripts/setup.sh --quiet --nitro
	@scripts/build.sh renclave-enclave-rehearsal
	@scripts/machine/build-qemu.sh .build/machine/qemu-nitro
	@RENCLAVE_BIN_DIR="$(RELEASE_DIR)" $(PYTEST) Tests/System/nitro

bench: build ## Run the benchmarks (ARGS=--signing-only: only signatures under rules)
	@scripts/setup.sh --quiet --bench
	@scripts/build.sh curve-floor
	@.build/python/bin/python scripts/bench/bench.py $(ARGS)

clean: ## Remove all build output
	@rm -rf .build
