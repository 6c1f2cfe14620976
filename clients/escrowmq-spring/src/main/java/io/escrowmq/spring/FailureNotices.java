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
 * Failures of listeners on their way to who asked. They travel as answers do, and such may get lost
 * without a word. So the asker confirms a notice, by an answer of his own, before he believes it.
 */
final class FailureNotices {

  /** Of a question: its asker understands notices. */
  private static final String WELCOME = "ESCROW_FAILURES";

  /** Of a notice: the class of the exception. */
  private static final String FAILURE = "ESCROW_FAILURE";

  /** Of a notice: the client that waits for its confirmation. */
  private static final String CONFIRM_TO = "ESCROW_CONFIRM_TO";

  /** Of a notice: by what that client knows it. */
  private static final String CONFIRM_ID = "ESCROW_CONFIRM_ID";

  /** Longer than the asker tries. */
  private static final Duration WAITING = Duration.ofSeconds(10);

  private static final long CLOCKS_DIFFER_MS = 60_000;

  private FailureNotices() {}

  /** Has the question say that notices are understood. */
  static Outgoing welcome(Outgoing question) {
    return question.property(WELCOME, "welcome");
  }

  /** Whether somebody who understands a notice may still wait for an answer. */
  static boolean areWelcome(Received question, Instant now) {
    String patience = question.property(Properties.PATIENCE).orElse("");
    return question.property(WELCOME).isPresent()
        && question.isRequest()
        && patience.matches("\\d{1,15}")
        && now.isBefore(question.sentAt().plusMillis(Long.parseLong(patience) + CLOCKS_DIFFER_MS));
  }

  /**
   * Tells who asked.
   *
   * @return whether he confirmed it
   * @throws ClientException if the broker does not pass it on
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
   * Looks whether an answer is a notice.
   *
   * @throws ListenerFailedException if it is one, and the listener's side knows that it came
   * @throws SendFailedException if it is one, and that side may not know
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
