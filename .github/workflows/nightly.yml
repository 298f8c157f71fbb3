name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # The parts of the full suite come from its script, so that none can be forgotten here.
  targets:
    runs-on: ubuntu-latest
    outputs:
      list: ${{ steps.list.outputs.targets }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          targets=$(.ci/conformance-all --list | jq -Rnc '[inputs | "conformance-all PARTS=" + .] +
            ["disasters DISASTERS=1-100", "starts", "protections", "race", "fuzz", "vuln VULN_REQUIRED=true"]')
          echo "targets=$targets" >>"$GITHUB_OUTPUT"

  nightly:
    needs: targets
    strategy:
      fail-fast: false
      matrix:
        target: ${{ fromJSON(needs.targets.outputs.list) }}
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
      - run: |
          .ci/kerberos "$RUNNER_TEMP/kerberos"
          echo "$RUNNER_TEMP/kerberos/launchers" >>"$GITHUB_PATH"
      - run: make ${{ matrix.target }}

  # GitHub's runners cannot start the cluster, so this job is skipped unless the variable names
  # a runner that can; see CONTRIBUTING.md.
  kubernetes:
    if: vars.KUBERNETES_RUNNER != ''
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
      - run: make conformance-kubernetes KUBERNETES_REQUIRED=true
