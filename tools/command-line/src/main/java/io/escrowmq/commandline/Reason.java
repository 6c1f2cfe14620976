package io.escrowmq.commandline;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

final class Reason {

  @Option(names = "--reason", paramLabel = "TEXT", description = "Why, for the audit log")
  @Nullable String text;

  /** For the end of a path; empty without a reason. */
  String query() {
    return Connection.text(Fields.of("reason", text));
  }
}
