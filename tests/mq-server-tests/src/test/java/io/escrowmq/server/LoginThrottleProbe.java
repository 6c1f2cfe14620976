package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.http.HttpResponse;
import java.time.Duration;

/**
 * Tries wrong secrets until the server also throttles a login with the right secret. The first
 * back-off is one second; on a machine where a request takes longer, further guesses cause longer
 * back-offs.
 */
final class LoginThrottleProbe {

  private static final int FREE = 5;
  private static final int MOST = 9;
  private static final int TOO_EARLY = 429;

  private LoginThrottleProbe() {}

  /** Logs in with this secret. */
  @FunctionalInterface
  interface Attempt {
    HttpResponse<String> with(String secret) throws Exception;
  }

  /** Returns the response to the right secret, sent directly after the last wrong guess. */
  static HttpResponse<String> slowDown(String secret, Attempt attempt) throws Exception {
    for (int guess = 0; guess < FREE; guess++) {
      assertThat(attempt.with("a guess").statusCode()).isEqualTo(401);
    }
    HttpResponse<String> early = attempt.with(secret);
    for (int guesses = FREE + 1; early.statusCode() != TOO_EARLY && guesses <= MOST; guesses++) {
      for (int guess = 0; guess < guesses; guess++) {
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> attempt.with("a guess").statusCode() == 401);
      }
      early = attempt.with(secret);
    }
    return early;
  }
}
