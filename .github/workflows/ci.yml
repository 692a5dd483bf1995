name: CI

on:
  push:
    # Tags are left out, because release.yml calls this workflow for them.
    branches: ["**"]
  pull_request:
  workflow_call:
    inputs:
      part:
        description: A part of "npm run test:all" to run instead of the usual tests
        type: string
        default: ""

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}-${{ inputs.part }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.part && 330 || 60 }}
    container:
      # Debian 12 as root, with Git and npm. "npm run setup" installs Debian 12 packages.
      image: node:26-bookworm
      # --privileged: the test cluster and the systemd test server create namespaces, mounts and cgroups.
      # --cgroupns: kubelets need controllers, which a container's own cgroup cannot delegate while it has processes.
      # --init: tests wait until the processes that they have killed are reaped.
      # --sysctl and --shm-size: tests poll ::1, and run Chromium.
      options: >-
        --privileged --cgroupns=host --init --sysctl net.ipv6.conf.all.disable_ipv6=0 --shm-size=2g
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # Some tests build the last release.
          fetch-depth: 0
      - name: Let root use the runner's clone
        run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
      - run: .ci/run
        env:
          TEST_PART: ${{ inputs.part }}
