package io.escrowmq.spring.internal.listening;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.spring.internal.sending.FailureNotices;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.UnexpectedRollbackException;

/**
 * Tests which failures of a listener are reported to the requester. {@code SendsIT} tests the
 * reporting itself.
 */
class ListenerRepliesTest {

  @Test
  void onlyWhatCertainlyDidNotHappen() {
    assertThat(
            List.of(
                new IllegalStateException("nobody knows"),
                new UnexpectedRollbackException("rolled back")))
        .allMatch(ListenerReplies::isRolledBack);
    assertThat(
            List.of(
                new TransactionSystemException("could not commit"),
                new IllegalStateException(new SQLException("connection lost", "08006")),
                new IllegalStateException(new SQLException("server ended", "57P01"))))
        .noneMatch(ListenerReplies::isRolledBack);
  }

  @Test
  void onlyWhoMayStillWaitAndUnderstandsIt() {
    Outgoing asking =
        Wire.with(
            Wire.with(Outgoing.to("prices", "tea"), "TTL", "1000"), "REPLY_TO_CLIENT", "somebody");
    Received question = Received.of(FailureNotices.acceptNotices(asking), 1);
    Instant asked = question.sentAt();

    assertThat(FailureNotices.isAwaited(question, asked)).isTrue();
    assertThat(FailureNotices.isAwaited(question, asked.plus(Duration.ofMinutes(5)))).isFalse();
    assertThat(FailureNotices.isAwaited(Received.of(asking, 1), asked)).isFalse();
  }
}
