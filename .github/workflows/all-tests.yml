name: All tests

on:
  schedule:
    # Every Sunday.
    - cron: "17 2 * * 0"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        # The parts of scripts/phases.ts, each on its own runner.
        part:
          - check
          - simulation
          - quick
          - smoke
          - api
          - chart
          - browser
          - side-by-side
          - programs
          - conformance
          - trafficserver
          - browser-slow
          - cluster
          - upgrade
          - faults
          - continents
          - hand-over
          - neighbours
    uses: ./.github/workflows/ci.yml
    with:
      part: ${{ matrix.part }}
