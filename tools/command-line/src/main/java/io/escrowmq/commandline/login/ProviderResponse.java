package io.escrowmq.commandline.login;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;

/**
 * The query parameters with which an OpenID provider redirects the browser after a login. An absent
 * parameter is an empty string.
 */
record ProviderResponse(String state, String code, String error) {

  private static final ProviderResponse NONE = new ProviderResponse("", "", "");

  /** Reads a URL or an HTTP request line. A text without a valid query has no parameters. */
  static ProviderResponse parse(String text) {
    int start = text.indexOf('?');
    if (start < 0) {
      return NONE;
    }
    Map<String, String> parameters = new HashMap<>();
    for (String pair : text.substring(start + 1).split("[\\s#]", 2)[0].split("&", -1)) {
      String[] parts = pair.split("=", 2);
      try {
        parameters.put(
            parts[0], parts.length == 1 ? "" : URLDecoder.decode(parts[1], StandardCharsets.UTF_8));
      } catch (IllegalArgumentException _) {
        return NONE;
      }
    }
    return new ProviderResponse(
        parameters.getOrDefault("state", ""),
        parameters.getOrDefault("code", ""),
        parameters.getOrDefault("error_description", parameters.getOrDefault("error", "")));
  }

  /** Whether the response has the expected OAuth {@code state}, and a code or an error. */
  boolean answers(String expectedState) {
    return state.equals(expectedState) && !(code.isEmpty() && error.isEmpty());
  }

  /** Omits the code. */
  @Override
  public String toString() {
    return "ProviderResponse[" + error + "]";
  }
}
