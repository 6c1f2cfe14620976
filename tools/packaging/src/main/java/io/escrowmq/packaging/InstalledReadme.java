package io.escrowmq.packaging;

import java.io.IOException;

/** Replaces the README's instructions for the source tree with those for an installation. */
final class InstalledReadme {
  private static final String FIRST_REPLACED = " EscrowMQ is not published";
  private static final String FIRST_KEPT = "The server's [console]";
  private static final String RUN =
      """


      ## Run

      You need Linux or macOS and Java 25. Run the commands in this folder; with the Debian package, type `mq` instead of `bin/mq`.

      ```sh
      bin/mq doctor     # checks this machine
      bin/mq install    # installs the libraries for applications in your local Maven repository
      bin/mq server     # starts a server; Ctrl-C stops it
      ```

      `bin/mq install` needs the release's `escrowmq-VERSION-maven.tar.gz` beside this folder, or its path as the argument. `bin/mq help` lists all commands, which the manual writes as `./mq`.
      The demos, tests and benchmarks need the source tree.

      """;

  private InstalledReadme() {}

  static String of(String readme, String version) throws IOException {
    int start = readme.indexOf(FIRST_REPLACED);
    int end = readme.indexOf(FIRST_KEPT);
    if (start < 0 || end < start) {
      throw new IOException(
          "README.md has changed: InstalledReadme replaces the text from '%s' to '%s'"
              .formatted(FIRST_REPLACED.strip(), FIRST_KEPT));
    }
    return readme.substring(0, start)
        + RUN.replace("VERSION", version)
        + readme.substring(end).replaceAll("\\./mq (?!demo|test|bench|package|release)", "bin/mq ");
  }
}
