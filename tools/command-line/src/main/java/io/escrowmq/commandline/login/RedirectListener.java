package io.escrowmq.commandline.login;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the provider's redirect on a loopback port (RFC 8252, 7.3), or as a pasted address if
 * the browser runs on another machine.
 */
final class RedirectListener implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(RedirectListener.class);
  private static final Duration LOGIN_TIMEOUT = Duration.ofMinutes(10);
  private static final int READ_TIMEOUT_MS = 5_000;
  private static final int MAX_REQUEST_BYTES = 64 * 1024;

  private final ServerSocket socket;
  private final CompletableFuture<ProviderResponse> response = new CompletableFuture<>();

  private RedirectListener(ServerSocket socket) {
    this.socket = socket;
  }

  /** Listens on this port of 127.0.0.1, or on any free port for 0. */
  static RedirectListener open(int port) {
    try {
      return new RedirectListener(new ServerSocket(port, 0, InetAddress.ofLiteral("127.0.0.1")));
    } catch (IOException | IllegalArgumentException e) {
      throw CliException.usage(
          "cannot listen on port " + port + " of 127.0.0.1 (" + e + ")",
          "Choose a free port with --port, or omit the option.");
    }
  }

  String uri() {
    return "http://127.0.0.1:" + socket.getLocalPort() + "/";
  }

  /**
   * Waits for the provider's redirect with the given OAuth {@code state}, either from the browser
   * or as a URL that the user pastes.
   */
  ProviderResponse await(String state, InputStream pasted) {
    Thread.ofVirtual().start(() -> accept(state));
    Thread.ofPlatform().daemon().start(() -> readPasted(state, pasted));
    try {
      return response.get(LOGIN_TIMEOUT.toMinutes(), TimeUnit.MINUTES);
    } catch (TimeoutException _) {
      throw failed("the login timed out after " + LOGIN_TIMEOUT.toMinutes() + " minutes");
    } catch (ExecutionException e) {
      throw failed(String.valueOf(e.getCause() == null ? e : e.getCause().getMessage()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw failed("interrupted");
    }
  }

  private static CliException failed(String why) {
    return new CliException(ExitCode.FAILED, why, "Run './mq login' again.");
  }

  private void accept(String state) {
    try {
      while (!response.isDone()) {
        Socket browser = socket.accept(); // browsers also open connections that they never use
        Thread.ofVirtual().start(() -> answer(browser, state));
      }
    } catch (IOException e) {
      response.completeExceptionally(e);
    }
  }

  private void answer(Socket browser, String state) {
    try (browser) {
      browser.setSoTimeout(READ_TIMEOUT_MS);
      String head = readHead(browser.getInputStream());
      ProviderResponse received = ProviderResponse.parse(head.lines().findFirst().orElse(""));
      boolean expected = received.answers(state);
      String page =
          "HTTP/1.1 %s\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n%s\n"
              .formatted(
                  expected ? "200 OK" : "404 Not Found",
                  expected
                      ? "Close this page. Your terminal shows the result of the login."
                      : "This address does not belong to the running login.");
      browser.getOutputStream().write(page.getBytes(StandardCharsets.US_ASCII));
      browser.shutdownOutput();
      if (expected) {
        response.complete(received);
      }
    } catch (IOException e) {
      log.debug("a connection to the redirect port ended without a request", e);
    }
  }

  /** Reads all headers, because closing a socket with unread input resets the connection. */
  private static String readHead(InputStream request) throws IOException {
    StringBuilder head = new StringBuilder();
    for (int next = request.read(); next >= 0; next = request.read()) {
      head.append((char) next);
      if (head.length() >= MAX_REQUEST_BYTES || head.indexOf("\r\n\r\n", head.length() - 4) >= 0) {
        break;
      }
    }
    return head.toString();
  }

  private void readPasted(String state, InputStream pasted) {
    BufferedReader lines =
        new BufferedReader(new InputStreamReader(pasted, StandardCharsets.UTF_8));
    try {
      String line = lines.readLine();
      while (line != null && line.isBlank()) {
        line = lines.readLine();
      }
      if (line == null) {
        return; // without input, the browser can still respond
      }
      ProviderResponse received = ProviderResponse.parse(line);
      if (received.answers(state)) {
        response.complete(received);
      } else {
        response.completeExceptionally(
            new IOException("the pasted text is not this login's address at " + uri()));
      }
    } catch (IOException e) {
      log.debug("standard input cannot be read; only the browser can respond", e);
    }
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      log.debug("the redirect port cannot be closed", e);
    }
  }
}
