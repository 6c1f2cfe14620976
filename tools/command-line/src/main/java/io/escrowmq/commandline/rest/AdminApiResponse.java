package io.escrowmq.commandline.rest;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import java.net.HttpURLConnection;
import java.net.http.HttpHeaders;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A successful response of the REST API. */
public record AdminApiResponse(JsonNode body, HttpHeaders headers) {

  /** Returns the value of a cookie that the response sets. Throws if the cookie is missing. */
  public String cookie(String name) {
    return headers.allValues("Set-Cookie").stream()
        .filter(cookie -> cookie.startsWith(name + "="))
        .map(cookie -> cookie.substring(name.length() + 1).split(";", 2)[0])
        .findFirst()
        .orElseThrow(() ->
            new CliException(
                ExitCode.FAILED,
                "the response lacks the cookie " + name,
                "Make the proxy in front of the server pass on cookies."));
  }

  /** Parses a body, and throws a {@link CliException} for an error response. */
  static JsonNode parseBody(int status, String body) {
    boolean ok = status / 100 == 2;
    JsonNode content;
    try {
      content = JsonMapper.shared().readTree(body);
    } catch (JacksonException e) {
      throw CliException.ofResponse(
          status >= 500 ? status : 0, // keep a proxy's 5xx, so that callers can retry
          "",
          "the response (HTTP " + status + ") is not JSON",
          (status == HttpURLConnection.HTTP_BAD_REQUEST ? "A name cannot contain / or \\. " : "")
              + "Check that --server is the address of an EscrowMQ server. With TLS, the address"
              + " begins with https://.");
    }
    // The error of a partly stored batch is also its result, which the sender must record.
    if (!ok && !content.path("stored").isInt()) {
      throw CliException.ofResponse(
          status,
          content.path("code").asString(""),
          content.path("detail").asString("HTTP " + status),
          content.path("hint").asString(""));
    }
    return content;
  }
}
