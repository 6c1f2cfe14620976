name: Prepare
description: Provides the JDK and micromamba, which the scripts in .ci need.
runs:
  using: composite
  steps:
    - uses: actions/setup-java@v6
      with:
        distribution: temurin
        java-version: 25
    - uses: mamba-org/setup-micromamba@v3
