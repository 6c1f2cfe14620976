package io.escrowmq.commandline;

import io.escrowmq.commandline.rest.AdminApiClient;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The operator's name, for servers without authentication. */
final class OperatorOption {

  private static final String HOSTNAME = "HOSTNAME";

  @Option(
      names = "--as",
      paramLabel = "NAME@HOST",
      description = "Your name, for servers without authentication (default: your user and host)")
  @Nullable String operator;

  /** Returns the operator's name for the request; empty if credentials identify the user. */
  Optional<String> name(AdminApiClient api) {
    if (operator != null) {
      return Optional.of(operator);
    }
    if (api.namesUser()) {
      return Optional.empty();
    }
    String host = System.getenv(HOSTNAME);
    return Optional.of(System.getProperty("user.name") + "@" + (host == null ? "localhost" : host));
  }
}
