package io.escrowmq.commandline;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of a command that makes an irreversible change. */
final class ChangeOptions {

  @Option(names = "--preview", description = "Only show what would be done")
  boolean preview;

  @Option(names = "--reason", paramLabel = "TEXT", description = "Why")
  @Nullable String reason;

  @Option(names = "--yes", description = "Do not ask for confirmation")
  boolean yes;
}
