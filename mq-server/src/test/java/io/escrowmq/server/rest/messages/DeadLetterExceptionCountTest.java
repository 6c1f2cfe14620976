package io.escrowmq.server.rest.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class DeadLetterExceptionCountTest {

  @Test
  void lettersAreCountedByClassAndByTextWithoutIds() {
    Stream<ConsumerFailure> failures =
        Stream.of(
            new ConsumerFailure("", "no account for ord-17"),
            new ConsumerFailure("", "no account for 3f2a9c1e-77b0-4c1d"),
            new ConsumerFailure("", "no account for 100234"),
            new ConsumerFailure("", "limit of $5 exceeded"),
            new ConsumerFailure("a.Http", "status 503"),
            new ConsumerFailure("a.Http", "status 503"),
            new ConsumerFailure("a.Http", "status 404"));

    assertThat(DeadLetterExceptionCount.sum(failures.map(it -> DeadLetterExceptionCount.of(it, 0))))
        .extracting(it -> it.messages() + " " + it.pattern())
        .containsExactly(
            "3 no account for *", "2 status 503", "1 limit of $5 exceeded", "1 status 404");
  }
}
