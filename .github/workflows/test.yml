# The checks that need no root. .ci/run has all of them.
name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  make:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        target: [test, lint]
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # make lint compares the API with the released commits
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: make ${{ matrix.target }} TESTFLAGS=-count=1
