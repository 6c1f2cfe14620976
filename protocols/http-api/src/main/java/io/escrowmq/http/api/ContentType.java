package io.escrowmq.http.api;

import java.nio.charset.Charset;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The value of a Content-Type header (source: RFC 9110, section 8.3).
 *
 * @param text the value as it was sent; empty if there is none
 */
public record ContentType(String text) {

  /**
   * Matches one parameter including its quoted value, so that a semicolon inside the quotes does
   * not start another parameter.
   */
  private static final Pattern PARAMETER =
      Pattern.compile(";\\s*+([^;=\\s]++)\\s*+=\\s*+(?:\"([^\"]*+)\"|([^;\\s]*+))");

  /** Returns the content type of a header that may be absent. */
  public static ContentType of(@Nullable String header) {
    return new ContentType(header == null ? "" : header.replace('\t', ' ').strip());
  }

  /** Returns the type and subtype in lower case, without parameters. */
  public String mediaType() {
    int end = text.indexOf(';');
    return (end < 0 ? text : text.substring(0, end)).strip().toLowerCase(Locale.ROOT);
  }

  /** Returns the name of the declared charset. */
  public Optional<String> charsetName() {
    Matcher parameter = PARAMETER.matcher(text);
    while (parameter.find()) {
      if (parameter.group(1).equalsIgnoreCase("charset")) {
        return Optional.of(parameter.group(parameter.group(2) == null ? 3 : 2))
            .filter(name -> !name.isEmpty());
      }
    }
    return Optional.empty();
  }

  /** Returns the declared charset; empty if there is none, or Java does not know the name. */
  public Optional<Charset> charset() {
    return charsetName().map(name -> Charset.forName(name, null));
  }
}
