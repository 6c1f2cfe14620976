package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.stream.Stream;

/**
 * Checks the server's defence against cross-site requests, by sending the headers that a browser
 * sets for pages of different sites.
 */
record CrossSiteRequestChecks(URI server) {

  private static final String READ = "GET /api/v1/topics";
  private static final String CHANGE = "POST /api/v1/backups";
  private static final String FROM_OTHER = "Origin: http://other.example";

  /** Runs the checks for a server without authentication. */
  void checkWithoutUsers() throws IOException {
    String own = "Host: localhost:" + server.getPort();
    String rebound = "Host: other.example:" + server.getPort();
    assertThat(status(READ, own)).isEqualTo(200);
    assertThat(status(READ, rebound)).isEqualTo(403);
    assertThat(answer(READ, rebound)).contains("escrowmq.security.allowed-hosts=other.example");
    assertThat(status("GET /actuator/prometheus", rebound)).isEqualTo(403);
    assertThat(status("GET /actuator/health", rebound)).isEqualTo(200);
    assertThat(status(READ, "Host: mq.listed.example")).isEqualTo(200);
    checkForeign(own);
  }

  /**
   * Checks that cross-site requests are refused even with credentials, which a browser may add
   * automatically.
   */
  void checkForeign(String own, String... more) throws IOException {
    assertThat(status(CHANGE, with(more, own, FROM_OTHER))).isEqualTo(403);
    assertThat(status(CHANGE, with(more, own, "Origin: null"))).isEqualTo(403);
    assertThat(status(CHANGE, with(more, own, "Sec-Fetch-Site: cross-site"))).isEqualTo(403);
    assertThat(status(CHANGE, with(more, own, "Sec-Fetch-Site: same-site"))).isEqualTo(403);
    assertThat(status("GET /api/v1/live", with(more, own, FROM_OTHER))).isEqualTo(403);
    assertThat(status("POST /api/v1/topics", with(more, own, "Sec-Fetch-Site: same-origin")))
        .as("the console")
        .isEqualTo(400);
    assertThat(
            status(
                "POST /api/v1/topics", with(more, own, own.replace("Host: ", "Origin: http://"))))
        .as("the console in a browser that says no more")
        .isEqualTo(400);
    assertThat(status("POST /api/v1/topics", with(more, own))).as("a program").isEqualTo(400);
    assertThat(
            status(READ, with(more, own, "Sec-Fetch-Site: cross-site", "Sec-Fetch-Mode: navigate")))
        .as("a link in a wiki")
        .isEqualTo(200);
  }

  private static String[] with(String[] more, String... headers) {
    return Stream.of(headers, more).flatMap(Arrays::stream).toArray(String[]::new);
  }

  private int status(String request, String... headers) throws IOException {
    return Integer.parseInt(answer(request, headers).split(" ", 3)[1]);
  }

  private String answer(String request, String... headers) throws IOException {
    String text =
        request
            + " HTTP/1.1\r\n"
            + String.join("\r\n", headers)
            + "\r\n"
            + "Connection: close\r\n"
            + "Content-Type: application/json\r\n"
            + "Content-Length: 2\r\n\r\n"
            + "{}";
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.getPort())) {
      socket.setSoTimeout(60_000);
      socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
