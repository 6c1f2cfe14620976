package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ConfirmationOption;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of a command that makes an irreversible change. */
final class ChangeOptions {

  @Option(names = "--preview", description = "Only show what would be done")
  boolean preview;

  @Option(names = "--reason", paramLabel = "TEXT", description = "The reason, for the audit log")
  @Nullable String reason;

  @Mixin ConfirmationOption confirmation = new ConfirmationOption();
}
