# https://pre-commit.com: use this repository in .pre-commit-config.yaml (docs/how-to/ci.md shows how).
- id: kraftctl-validate
  name: kraftctl validate
  description: Check the configurations of Kafka nodes, one by one and together
  entry: .ci/kraftctl validate
  language: script
  verbose: true # warnings do not fail the commit; without this, nobody would see them
  # All nodes are checked together, so the hook is run once over the directories in args and not over the changed files.
  pass_filenames: false
  always_run: true # an env_file or a start script can have any name, and deleting a file can break a cluster too
  args: [.]
