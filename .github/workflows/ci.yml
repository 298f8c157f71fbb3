name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    strategy:
      fail-fast: false
      matrix:
        stage: [tests, lint, conformance]
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the version comes from the tags
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.26" # go.mod would select 1.26.0, which lacks the security fixes
          check-latest: true
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0, for real Kafka
        with:
          distribution: temurin
          java-version: 17
          cache: maven
          cache-dependency-path: conformance/pom/pom.xml
      - run: .ci/run ${{ matrix.stage }}

  # GitHub's runners cannot start the cluster, so this job is skipped unless the variable names
  # a runner that can; see CONTRIBUTING.md. Pull requests must not run as root on that machine.
  kubernetes:
    if: vars.KUBERNETES_RUNNER != '' && github.event_name == 'push'
    runs-on: ${{ vars.KUBERNETES_RUNNER }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the version comes from the tags
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.26" # go.mod would select 1.26.0, which lacks the security fixes
          check-latest: true
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0, for real Kafka
        with:
          distribution: temurin
          java-version: 17
          cache: maven
          cache-dependency-path: conformance/pom/pom.xml
      - run: make conformance-kubernetes KUBERNETES_REQUIRED=true TESTFLAGS=-short
