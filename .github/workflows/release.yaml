# SPDX-License-Identifier: Apache-2.0
# NOT RUN ON A FORGE: actionlint checks this file (tests/package/workflows), and nothing else has.
# Its variables and its secret are described in deploy/docs/contributing/releasing.md.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  tests:
    uses: ./.github/workflows/tests.yaml
  release:
    needs: tests
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    permissions:
      contents: write
    container:
      image: debian:12
      options: --privileged # buildah mounts
    env:
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
      - name: Install git and the forge's client
        run: |
          apt-get update && apt-get install -y --no-install-recommends ca-certificates gh git
          git config --system safe.directory '*'
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - name: Check that the tag names the version
        run: |
          grep -xF "appVersion: ${GITHUB_REF_NAME#v}" deploy/helm/decant/Chart.yaml
      - name: Make the release
        env:
          MAINTAINER: ${{ vars.MAINTAINER }}
        run: |
          deploy/release --registry "$REGISTRY" --maintainer "$MAINTAINER" \
            --url "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME" build/dist
      - name: Push the images
        env:
          REGISTRY_USER: ${{ vars.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        working-directory: build/dist
        run: |
          printenv REGISTRY_PASSWORD | skopeo login --username "$REGISTRY_USER" --password-stdin "${REGISTRY%%/*}"
          for archive in *.tar; do
            skopeo copy --all "oci-archive:$archive" "docker://$REGISTRY/${archive%.tar}:${GITHUB_REF_NAME#v}"
          done
      - name: Draft the release with its files
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --draft --generate-notes build/dist/*
