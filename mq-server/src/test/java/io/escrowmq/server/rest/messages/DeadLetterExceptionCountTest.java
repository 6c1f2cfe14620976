package io.escrowmq.server.rest.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class DeadLetterExceptionCountTest {

  @Test
  void countsEachClassAndKeepsItsNewestMessage() {
    Stream<DeadLetterExceptionCount> counts =
        Stream.of(
            DeadLetterExceptionCount.of(ConsumerFailure.UNKNOWN, 9),
            DeadLetterExceptionCount.of(new ConsumerFailure("bank.Timeout", "first"), 1),
            DeadLetterExceptionCount.of(new ConsumerFailure("bank.Timeout", "last"), 5),
            new DeadLetterExceptionCount("bank.Timeout", "other", 10, Instant.ofEpochMilli(3)));

    assertThat(DeadLetterExceptionCount.sum(counts))
        .containsExactly(
            new DeadLetterExceptionCount("bank.Timeout", "last", 12, Instant.ofEpochMilli(5)),
            new DeadLetterExceptionCount(null, null, 1, Instant.ofEpochMilli(9)));
  }
}
