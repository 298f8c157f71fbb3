name: release

# Pushing a tag creates a draft release and the image with that version. The tag "latest" moves
# only when a maintainer publishes the draft.
on:
  push:
    tags: ["v*"]
  release:
    types: [published]

permissions:
  contents: read

env:
  IMAGE: ghcr.io/kraftctl/kraftctl

jobs:
  # The tests run much more code than the build does, so they get no permission to write.
  test:
    if: github.event_name == 'push'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the version comes from the tag
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.26" # go.mod would select 1.26.0, which lacks the security fixes
          check-latest: true
          cache: false
      - run: make test

  draft:
    needs: test
    runs-on: ubuntu-latest
    permissions:
      contents: write # the draft of the release
      packages: write # the image
      id-token: write # the certificate that signs the attestations
      attestations: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the version comes from the tag
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: "1.26" # go.mod would select 1.26.0, which lacks the security fixes
          check-latest: true
          cache: false # a release must not contain what another job has compiled
      - run: make package SNAPSHOT=
        env:
          GITHUB_TOKEN: ${{ github.token }}
      - name: attest the files
        uses: actions/attest@59d89421af93a897026c735860bf21b6eb4f7b26 # v4.1.0
        with:
          subject-checksums: dist/checksums.txt
      - name: push the image
        id: image
        env:
          GITHUB_TOKEN: ${{ github.token }}
        run: |
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GITHUB_TOKEN"
          skopeo copy --all --digestfile "$RUNNER_TEMP/digest" \
            oci-archive:kraftctl-image.tar "docker://$IMAGE:${GITHUB_REF_NAME#v}"
          echo "digest=$(cat "$RUNNER_TEMP/digest")" >>"$GITHUB_OUTPUT"
      - name: attest the image
        uses: actions/attest@59d89421af93a897026c735860bf21b6eb4f7b26 # v4.1.0
        with:
          subject-name: ${{ env.IMAGE }}
          subject-digest: ${{ steps.image.outputs.digest }}

  latest:
    if: github.event_name == 'release' && !github.event.release.prerelease
    runs-on: ubuntu-latest
    permissions:
      contents: read # the name of the latest release
      packages: write
    steps:
      # The digest must not change, because the attestation refers to it.
      - name: tag the published image as latest
        env:
          GITHUB_TOKEN: ${{ github.token }}
        run: |
          # A patch of an older version must not move the tag backward.
          latest=$(gh release view --repo "$GITHUB_REPOSITORY" --json tagName --jq .tagName)
          [ "$latest" = "$GITHUB_REF_NAME" ] || exit 0

          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GITHUB_TOKEN"
          skopeo copy --all --preserve-digests "docker://$IMAGE:${GITHUB_REF_NAME#v}" "docker://$IMAGE:latest"
