name: toolchains
description: Installs the tools that the tests need beside Go, of which Debian has only older versions.
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: 25
    - uses: actions/setup-node@v6
      with:
        node-version: 26
    - uses: stCarolas/setup-maven@v5
      with:
        maven-version: 3.10.3
    - uses: astral-sh/setup-uv@v7
    - shell: bash
      run: uv venv --seed --python 3.15 /opt/python && echo /opt/python/bin >> "$GITHUB_PATH"
