package io.escrowmq.spring;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.Properties;
import java.time.Duration;
import java.time.Instant;

/**
 * Reports listener failures to requesters. A notice travels like a reply, and replies can be lost silently, so the requester confirms a notice with a reply of its own before acting on it.
 */
final class FailureNotices {

  /**
   * A request property: the requester supports notices.
   */
  private static final String WELCOME = "ESCROW_FAILURES";

  /**
   * A notice property: the class of the exception.
   */
  private static final String FAILURE = "ESCROW_FAILURE";

  /**
   * A notice property: the client that waits for the confirmation.
   */
  private static final String CONFIRM_TO = "ESCROW_CONFIRM_TO";

  /**
   * A notice property: that client's correlation id.
   */
  private static final String CONFIRM_ID = "ESCROW_CONFIRM_ID";

  /**
   * Longer than the requester tries to send the confirmation.
   */
  private static final Duration WAITING = Duration.ofSeconds(10);

  private static final long CLOCKS_DIFFER_MS = 60_000;

  private FailureNotices() {}

  /**
   * Marks a request as supporting notices.
   */
  static Outgoing welcome(Outgoing question) {
    return question.property(WELCOME, "welcome");
  }

  /**
   * Returns whether a requester that supports notices may still be waiting for the reply.
   */
  static boolean areWelcome(Received question, Instant now) {
    String patience = question.property(Properties.PATIENCE).orElse("");
    return question.property(WELCOME).isPresent()
        && question.isRequest()
        && patience.matches("\\d{1,15}")
        && now.isBefore(question.sentAt().plusMillis(Long.parseLong(patience) + CLOCKS_DIFFER_MS));
  }

  /**
   * Sends the notice to the requester.
   * @return whether the requester confirmed it
   * @throws ClientException if the broker does not forward the notice
   */
  static boolean tell(Received question, Exception why) {
    String type = why.getClass().getName();
    String text = why.getMessage();
    Outgoing notice =
        Wire.replyTo(question, (text == null || text.isEmpty() ? type : text).getBytes(UTF_8))
            .property(FAILURE, type)
            .property(CONFIRM_TO, Wire.receiver(question));
    return Wire.exchange(question, id -> notice.property(CONFIRM_ID, id), WAITING);
  }

  /**
   * Checks whether a reply is a notice, and confirms it if so.
   * @throws ListenerFailedException if it is a notice, and the listener's side has received the confirmation
   * @throws SendFailedException if it is a notice, and the confirmation may not have arrived
   */
  static void check(Received answer) {
    String type = answer.property(FAILURE).orElse(null);
    if (type == null) {
      return;
    }
    String failure = type + ": " + answer.text();
    String unconfirmed =
        "The listener failed, and may try again, because it could not be told that this is known here (%s): %s";
    try {
      if (!Wire.reply(answer, confirmationOf(answer))) {
        throw new SendFailedException(unconfirmed.formatted("it is not connected", failure));
      }
    } catch (ClientException e) {
      throw new SendFailedException(unconfirmed.formatted(e.getMessage(), failure), e);
    }
    throw new ListenerFailedException(type, failure);
  }

  private static Outgoing confirmationOf(Received notice) {
    Outgoing reply =
        Wire.with(Outgoing.to(notice.topic(), new byte[] {1}), Properties.TYPE, "reply");
    reply = Wire.with(reply, Properties.CORRELATION, notice.property(CONFIRM_ID).orElse(""));
    return Wire.with(reply, Properties.REPLY_TO, notice.property(CONFIRM_TO).orElse(""));
  }
}
