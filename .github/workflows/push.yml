name: Push
on: [push, pull_request]
permissions:
  contents: read
concurrency:
  group: push-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/prepare
      - run: sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" .ci/run
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: target/*.log
  install:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    strategy:
      matrix:
        debian: [12, 13]
    container: debian:${{ matrix.debian }}
    steps:
      - run: apt-get update -q && apt-get install -y -q bzip2 ca-certificates curl git
      - uses: actions/checkout@v7
      - uses: ./.github/actions/prepare
      - run: .ci/run --install-only
