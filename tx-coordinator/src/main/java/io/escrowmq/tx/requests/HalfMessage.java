package io.escrowmq.tx.requests;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/**
 * A message to hold until its transaction is decided.
 *
 * @param producerGroup the group that may decide the transaction and receives its check-backs; 1 to
 *     255 bytes of UTF-8
 * @param clientId the connected instance that sends the message, which gets check-backs first
 * @param queue the queue in which the message appears when it is committed
 * @param uniqueKey the UNIQ_KEY property, which together with group, topic and body lets a retried
 *     send find the first one; if empty, every send is a separate transaction
 * @param body the fingerprint of the body, by which a retried send is recognized
 * @param immunity overrides the configured delay before the first check-back for this message;
 *     capped at {@link #MAX_IMMUNITY}
 * @param deliverAtMs the earliest time of visibility after the commit, in milliseconds since the
 *     epoch; 0 for immediately
 * @param encode builds the complete message for a handle, as consumers will see it (real topic and
 *     queue, commit system flag). Called again for each further handle that is tried, as when the
 *     message is resent after a rollback. The result's topic and queue equal {@code queue}.
 */
public record HalfMessage(
    String producerGroup,
    String clientId,
    QueueId queue,
    Optional<String> uniqueKey,
    BodyFingerprint body,
    Optional<Duration> immunity,
    long deliverAtMs,
    Function<TxHandle, Message> encode) {

  /** The maximum length of a producer group, in UTF-8 bytes. */
  public static final int MAX_GROUP_BYTES = 255;

  /** The maximum delay before the first check-back that a message may request. */
  public static final Duration MAX_IMMUNITY = Duration.ofDays(7);

  public HalfMessage {
    if (producerGroup.isEmpty()) {
      throw new IllegalArgumentException("a transactional message needs a producer group");
    }
    if (producerGroup.length() > MAX_GROUP_BYTES / 3
        && producerGroup.getBytes(UTF_8).length > MAX_GROUP_BYTES) {
      throw new IllegalArgumentException(
          "a producer group name must not exceed " + MAX_GROUP_BYTES + " bytes: " + producerGroup);
    }
    if (deliverAtMs < 0) {
      throw new IllegalArgumentException("deliverAtMs must not be negative: " + deliverAtMs);
    }
    if (immunity.isPresent() && immunity.get().isNegative()) {
      throw new IllegalArgumentException("immunity must not be negative: " + immunity.get());
    }
    if (immunity.isPresent() && immunity.get().compareTo(MAX_IMMUNITY) > 0) {
      immunity = Optional.of(MAX_IMMUNITY);
    }
  }
}
