package io.escrowmq.commandline;

import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.RestFields;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

final class ReasonOption {

  @Option(names = "--reason", paramLabel = "TEXT", description = "The reason, for the audit log")
  @Nullable String text;

  /** Returns the query string for the reason; empty without a reason. */
  String query() {
    return AdminApiClient.queryString(RestFields.of("reason", text));
  }
}
