package io.escrowmq.commandline;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** How something is changed that cannot be undone. */
final class Change {

  @Option(names = "--preview", description = "Only say what would be done")
  boolean preview;

  @Option(names = "--reason", paramLabel = "TEXT", description = "Why")
  @Nullable String reason;

  @Option(names = "--yes", description = "Do not ask")
  boolean yes;
}
