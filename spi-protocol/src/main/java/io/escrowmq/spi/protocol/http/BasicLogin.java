package io.escrowmq.spi.protocol.http;

import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Secret;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP Basic credentials of a request.
 *
 * @param name empty if the request has no credentials
 * @param secret empty if the credentials cannot be parsed as a name and a secret
 */
public record BasicLogin(String name, Optional<String> secret) {

  private static final String BASIC = "Basic ";

  /**
   * Parses credentials.
   *
   * @param header the {@code Authorization} header, or null if absent
   */
  public static BasicLogin of(@Nullable String header) {
    if (header == null || !header.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
      return new BasicLogin("", Optional.empty());
    }
    String pair;
    try {
      byte[] decoded = Base64.getDecoder().decode(header.substring(BASIC.length()).strip());
      pair = new String(decoded, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return new BasicLogin(
          "?", Optional.empty()); // invalid Base64 counts as an attempt by an unknown user
    }
    int colon = pair.indexOf(':');
    return colon < 0
        ? new BasicLogin(pair, Optional.empty())
        : new BasicLogin(pair.substring(0, colon), Optional.of(pair.substring(colon + 1)));
  }

  /** Builds the {@code Authorization} header for a user. */
  public static String header(String name, Secret secret) {
    byte[] pair = (name + ":" + secret.reveal()).getBytes(StandardCharsets.UTF_8);
    return BASIC + Base64.getEncoder().encodeToString(pair);
  }

  /** Returns the named user if the secret is correct. */
  public Optional<Principal> user(Authority authority) {
    return secret.flatMap(given -> authority.principal(name).filter(known -> known.knows(given)));
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return "BasicLogin[" + name + "]";
  }
}
