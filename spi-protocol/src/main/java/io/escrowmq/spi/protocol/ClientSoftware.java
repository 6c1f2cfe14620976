package io.escrowmq.spi.protocol;

import java.util.Optional;

/**
 * The software that a client reports, shown to operators.
 *
 * @param protocol the protocol name, without a comma
 * @param language the client's language, for example {@code JAVA}; {@link #UNKNOWN} if not reported
 * @param version the version of the client library; {@link #UNKNOWN} if not reported
 */
public record ClientSoftware(String protocol, String language, String version) {

  /** The placeholder for a value that the client does not report. */
  public static final String UNKNOWN = "unknown";

  private static final String VERSION = ", version ";
  private static final String LANGUAGE = ", ";

  /**
   * Parses a {@link ClientConnection#clientDescription}. Returns empty if the text has another
   * format.
   */
  public static Optional<ClientSoftware> parse(String description) {
    int language = description.indexOf(LANGUAGE);
    int version = description.lastIndexOf(VERSION);
    return language < 0 || version <= language
        ? Optional.empty()
        : Optional.of(
            new ClientSoftware(
                description.substring(0, language),
                description.substring(language + LANGUAGE.length(), version),
                description.substring(version + VERSION.length())));
  }

  /** Returns the one-line form for {@link ClientConnection#clientDescription}. */
  public String text() {
    return protocol + LANGUAGE + language + VERSION + version;
  }
}
