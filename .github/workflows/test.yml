# This workflow passes actionlint, but has not run on GitHub yet.
name: Test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    name: Linux ${{ matrix.architecture }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { architecture: x86-64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    container:
      # Debian 12 also determines the versions of Python, ESLint and TypeScript.
      image: swift:6.3.1-bookworm
      # Chromium needs more shared memory than the default. The manual's examples run in namespaces, and would be
      # skipped in an unprivileged container.
      options: --init --shm-size 1g --privileged
    timeout-minutes: 100
    env:
      # The third-party test data is not in the repository, so its tests are reported as skipped.
      FIRETOWER_REQUIRE_FIXTURES: "0"
    steps:
      - uses: actions/checkout@v5
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-logs-${{ matrix.architecture }}
          path: .build/test-logs
          include-hidden-files: true

  macos:
    name: macOS
    runs-on: macos-26
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      # The runner's default Xcode can be older than Swift 6.3.
      - run: sudo xcode-select --switch "$(printf '%s\n' /Applications/Xcode_*.app | grep -vi beta | sort -V | tail -n 1)"
      - run: brew install openssl@3 secp256k1 sqlite pkgconf
      - name: Build
        run: scripts/testnet --version
      - name: Run the README's tour
        run: python3 Tests/Scripts/tour.py TourTests.test_the_tour_of_the_readme_leaves_two_honest_validators
