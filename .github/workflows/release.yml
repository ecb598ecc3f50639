# Publishes a tag under the names in release.json; CONTRIBUTING.md lists the secrets. After a failure, rerun the failed jobs.
# A manual run is a rehearsal: it audits and builds, needs no tag, and publishes nothing.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    uses: ./.github/workflows/audit.yml

  # This job runs the code of dependencies, so it gets no secret.
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/setup-node@v5
        with: { node-version-file: .nvmrc }
      - name: Check the tag
        if: github.event_name == 'push'
        run: |
          test "$GITHUB_REF_NAME" = "v$(jq -r .version package.json)"
          node tools/release.mjs --check
      - name: Install the KDC that the tarballs are tested with
        run: |
          sudo apt-get update
          sudo DEBIAN_FRONTEND=noninteractive apt-get install -y krb5-kdc krb5-admin-server krb5-user
      - run: npm test
      - run: npm run release -- --dry-run
      - run: npm run release -- --artifacts
      - uses: actions/upload-artifact@v7
        with: { name: release, path: dist/release }

  # The other jobs that publish need this one.
  image-and-chart:
    if: github.event_name == 'push'
    needs: [audit, build]
    runs-on: ubuntu-latest
    timeout-minutes: 90
    environment: release
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/download-artifact@v7
        with: { name: release, path: dist/release }
      - uses: docker/setup-qemu-action@v3
      - uses: docker/setup-buildx-action@v3
      - name: Push the image
        env:
          OCI_USERNAME: ${{ secrets.OCI_USERNAME }}
          OCI_PASSWORD: ${{ secrets.OCI_PASSWORD }}
        run: |
          version=${GITHUB_REF_NAME#v}
          registry=$(jq -r .ociRegistry release.json)
          node=$(jq -r '.components[] | select(.name == "node") | .version' dist/release/sbom.json)
          docker login "${registry%%/*}" --username "$OCI_USERNAME" --password-stdin <<< "$OCI_PASSWORD"
          docker buildx build --push --tag "$registry/corral:$version" --platform linux/amd64,linux/arm64 \
            --build-arg "NODE_IMAGE=docker.io/library/node:$node-bookworm-slim" \
            --label "org.opencontainers.image.source=$(jq -r .repository release.json)" \
            --file deploy/Dockerfile .
      - name: Push the chart
        env:
          OCI_USERNAME: ${{ secrets.OCI_USERNAME }}
          OCI_PASSWORD: ${{ secrets.OCI_PASSWORD }}
        run: |
          registry=$(jq -r .ociRegistry release.json)
          helm registry login "${registry%%/*}" --username "$OCI_USERNAME" --password-stdin <<< "$OCI_PASSWORD"
          helm push "dist/release/corral-${GITHUB_REF_NAME#v}.tgz" "oci://$registry/charts"

  # After the image, because a version on npm can never be replaced.
  npm:
    needs: image-and-chart
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    permissions:
      contents: read
      id-token: write # for trusted publishing and provenance
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/setup-node@v5
        with: { node-version-file: .nvmrc }
      - uses: actions/download-artifact@v7
        with: { name: release, path: dist/release }
      - name: Publish
        run: node tools/release.mjs --publish --registry "$(npm config get registry)" --provenance

  # Not after npm: the first version is published there by hand, from these files.
  files:
    needs: image-and-chart
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with: { name: release }
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release create "$GITHUB_REF_NAME" ./* --verify-tag --title "Corral $(cat VERSION)" \
            --notes "[Changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)"
