name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}

env:
  # The scripts convert this name to lower case, as registries require.
  IMAGE: ghcr.io/${{ github.repository }}

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  all-tests:
    uses: ./.github/workflows/all-tests.yml

  build:
    needs: ci
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04, chart: --chart }
          # The tests' tools have Helm only for amd64, and the chart is the same for both.
          - { architecture: arm64, runner: ubuntu-24.04-arm, chart: --no-chart }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    container:
      # The released image gets its C libraries from this Debian 12.
      image: node:26-bookworm
      # Buildah needs mounts.
      options: --privileged
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Let root use the runner's clone
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - name: Install the packaging tools, and update the image's C libraries
        env:
          DEBIAN_FRONTEND: noninteractive
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends buildah rpm libatomic1 libc6 libgcc-s1 libstdc++6
      - run: npm ci --no-progress
      - if: matrix.chart == '--chart'
        uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - if: matrix.chart == '--chart'
        run: node e2e/tools/main.ts
      - name: Check the tag, and build the release
        env:
          CHART: ${{ matrix.chart }}
        run: npm run release -- --tag "$GITHUB_REF_NAME" --image "$IMAGE" "$CHART"
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.architecture }}
          path: release/
          if-no-files-found: error
          retention-days: 7

  # Only this job may write, so it installs no npm package. The runner has buildah, Helm and gh.
  publish:
    needs: [build, all-tests]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/download-artifact@v7
        with:
          path: release
      - name: Log in to the registry
        env:
          TOKEN: ${{ github.token }}
        run: |
          printenv TOKEN | buildah login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
          printenv TOKEN | helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
      - name: Push the image and the chart, and create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: node scripts/release/publish.ts --image "$IMAGE" release/amd64 release/arm64
