package io.escrowmq.server.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.JsonRequests;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The error for a request that lacks its JSON body. */
final class MissingBodyTest {
  record Reset(String reason) {}

  @Test
  void aMissingBodyIsNamedWithTheRemedy() {
    for (String body : List.of("", "null")) {
      assertThatExceptionOfType(HttpProblemException.class)
          .isThrownBy(() -> JsonRequests.read(body.getBytes(UTF_8), Reset.class))
          .satisfies(problem -> {
            assertThat(problem.statusCode()).isEqualTo(400);
            assertThat(problem.detail()).isEqualTo("The request body is missing or null");
            assertThat(problem.hint()).contains("{}");
          });
    }
  }

  record Receipt(int queue, long offset) {}

  @Test
  void anAbsentNumberIsNotReadAsZero() {
    assertThatExceptionOfType(HttpProblemException.class)
        .isThrownBy(() -> JsonRequests.read("{\"queue\":1}".getBytes(UTF_8), Receipt.class))
        .satisfies(problem -> assertThat(problem.detail()).contains("'offset'"));
  }
}
