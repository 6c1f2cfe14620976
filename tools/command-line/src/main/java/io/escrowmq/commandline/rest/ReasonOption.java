package io.escrowmq.commandline.rest;

import io.escrowmq.commandline.text.RestFields;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The reason that an operator gives for a change. */
public final class ReasonOption {

  @Option(names = "--reason", paramLabel = "TEXT", description = "The reason, for the audit log")
  public @Nullable String text;

  /** Returns the query string for the reason; empty without a reason. */
  public String query() {
    return AdminApiClient.queryString(RestFields.of("reason", text));
  }
}
