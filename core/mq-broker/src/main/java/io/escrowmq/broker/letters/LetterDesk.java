package io.escrowmq.broker.letters;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.members.Groups;
import io.escrowmq.broker.messages.Encoder;
import io.escrowmq.broker.pop.ReadSide;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.runtime.Inlet;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.storage.Message;
import java.util.List;
import java.util.Optional;

/**
 * Serves operators' requests about individual messages: traces, delayed messages and dead letters.
 */
public final class LetterDesk implements MessageDesk {

  private final MessageCourses courses;
  private final DelayedList delayed;
  private final DeadLetters letters;

  public LetterDesk(
      ReadSide side,
      Groups.Registry registry,
      Inlet inlet,
      StoredAuditLog audit,
      Encoder encoder,
      GroupDirectory directory) {
    SentAgain sentAgain = new SentAgain(side.log(), side.checks().topics(), encoder);
    this.letters = new DeadLetters(side, registry, inlet, audit, sentAgain);
    this.courses = new MessageCourses(side, directory, registry.consumers(), letters);
    this.delayed = new DelayedList(side.storage().escrow(), side.time());
  }

  @Override
  public List<Course> courses(Message message) {
    return Failures.translate(() -> courses.of(message));
  }

  @Override
  public DelayedPage delayed(Optional<String> topic, Optional<String> cursor, int limit) {
    return Failures.translate(() -> delayed.page(topic, cursor, limit));
  }

  @Override
  public DeadLetterDesk deadLetters() {
    return letters;
  }
}
