name: kraftctl validate
description: Check the configurations of Apache Kafka nodes, one by one and together
author: kraftctl
branding:
  icon: check-circle
  color: gray-dark

inputs:
  paths:
    description: Files, directories and patterns to check, separated by spaces or line breaks
    default: .
  kafka-version:
    description: The Kafka version of the nodes, such as 3.9; empty to detect it
    default: ""
  profile:
    description: default, or production; empty to use the profile in .kraftctl.yaml
    default: ""
  fail-level:
    description: The lowest severity that fails the job (error, warning or info); an unchecked KRaft node fails it too
    default: error
  base:
    description: The commit or branch to compare with, to report changes that would harm a running cluster; empty for none
    default: ${{ github.event.pull_request.base.sha || github.event.merge_group.base_sha || github.event.before }}
  sarif-file:
    description: A file for a SARIF report, to be uploaded with github/codeql-action/upload-sarif; empty for none
    default: ""
  args:
    description: More flags for kraftctl validate, separated by spaces
    default: ""

outputs:
  exit-code:
    description: 0 nothing at the fail level, 1 findings or an unchecked KRaft node, 2 wrong usage, no node checked, or an unreadable or invalid file
    value: ${{ steps.validate.outputs.exit-code }}

runs:
  using: composite
  steps:
    - name: kraftctl validate
      id: validate
      shell: bash
      # Inputs come as environment variables, so that none of them is read as part of the script.
      env:
        KRAFTCTL_TAG: ${{ github.action_ref }}
        PATHS: ${{ inputs.paths }}
        KAFKA_VERSION: ${{ inputs.kafka-version }}
        PROFILE: ${{ inputs.profile }}
        FAIL_LEVEL: ${{ inputs.fail-level }}
        BASE: ${{ inputs.base }}
        PULL_REQUEST_BASE: ${{ github.event.pull_request.base.sha }}
        DEFAULT_BRANCH: ${{ github.event.repository.default_branch }}
        SARIF_FILE: ${{ inputs.sarif-file }}
        ARGS: ${{ inputs.args }}
      run: bash "$GITHUB_ACTION_PATH/.ci/action"
