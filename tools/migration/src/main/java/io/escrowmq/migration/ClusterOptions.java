package io.escrowmq.migration;

import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for connecting to the source cluster. */
final class ClusterOptions {

  @Option(
      names = "--from",
      required = true,
      paramLabel = "HOST:PORT",
      description = "Name server of the cluster; several separated by semicolons.")
  private String from;

  @Option(
      names = "--access-key",
      paramLabel = "NAME",
      description = "An administrator of the cluster, if it requires authentication.")
  private @Nullable String accessKey;

  @Option(
      names = "--secret-key-env",
      paramLabel = "NAME",
      defaultValue = "ROCKETMQ_SECRET_KEY",
      description = "Environment variable that holds that user's secret (${DEFAULT-VALUE}).")
  private String secretKeyVariable = "ROCKETMQ_SECRET_KEY";

  @Option(names = "--tls", description = "Encrypts connections to the cluster.")
  private boolean tls;

  @Option(
      names = "--timeout-ms",
      paramLabel = "MS",
      defaultValue = "10000",
      description = "Timeout for each request to the cluster (${DEFAULT-VALUE}).")
  private long timeoutMs = 10_000;

  /**
   * Returns the settings.
   *
   * @throws IllegalArgumentException if a user is given without a secret
   */
  SourceSettings settings(Map<String, String> environment) {
    return new SourceSettings(from, credentials(environment), tls, timeoutMs);
  }

  private Optional<SourceSettings.Credentials> credentials(Map<String, String> environment) {
    if (accessKey == null) {
      return Optional.empty();
    }
    String secret = environment.get(secretKeyVariable);
    if (secret == null || secret.isEmpty()) {
      throw new IllegalArgumentException(
          "--access-key needs the secret in the environment variable " + secretKeyVariable);
    }
    return Optional.of(new SourceSettings.Credentials(accessKey, secret));
  }
}
