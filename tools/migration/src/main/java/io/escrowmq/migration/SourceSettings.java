package io.escrowmq.migration;

import java.util.Optional;

/**
 * The settings for connecting to a cluster.
 *
 * @param nameServers {@code host:port}, several separated by semicolons
 * @param credentials for clusters that require authentication
 * @param tls true to encrypt connections
 * @param timeoutMs the request timeout in milliseconds
 */
record SourceSettings(
    String nameServers, Optional<Credentials> credentials, boolean tls, long timeoutMs) {

  /** The credentials for signing requests. */
  record Credentials(String accessKey, String secretKey) {

    @Override
    public String toString() {
      return "Credentials[" + accessKey + "]";
    }
  }
}
