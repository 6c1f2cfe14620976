package io.escrowmq.spring.internal.sending;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.spring.ListenerFailedException;
import io.escrowmq.spring.SendFailedException;
import java.time.Duration;
import java.time.Instant;

/**
 * In request-reply, tells the requester that the listener has failed, with a special reply called a
 * notice. Replies can be lost silently, so the requester confirms the notice with a reply of its
 * own. The request is redelivered unless that confirmation arrives. Stateless.
 */
public final class FailureNotices {

  /** A request property: the requester supports notices. */
  private static final String ACCEPTS_NOTICES = "ESCROW_FAILURES";

  /** A notice property: the class of the exception. */
  private static final String FAILURE = "ESCROW_FAILURE";

  /** A notice property: the client that waits for the confirmation. */
  private static final String CONFIRM_TO = "ESCROW_CONFIRM_TO";

  /** A notice property: the correlation id that the confirmation must carry. */
  private static final String CONFIRM_ID = "ESCROW_CONFIRM_ID";

  /**
   * How long the listener's side waits for the confirmation. The requester stops trying to send the
   * confirmation before this timeout expires.
   */
  private static final Duration CONFIRM_TIMEOUT = Duration.ofSeconds(10);

  private static final long MAX_CLOCK_SKEW_MS = 60_000;

  private FailureNotices() {}

  /** Marks a request as supporting notices. */
  public static Outgoing acceptNotices(Outgoing request) {
    return request.property(ACCEPTS_NOTICES, "welcome");
  }

  /** Returns whether a requester that supports notices may still be waiting for the reply. */
  public static boolean isAwaited(Received request, Instant now) {
    String timeout = request.property(PropertyCodec.REPLY_TIMEOUT).orElse("");
    return request.property(ACCEPTS_NOTICES).isPresent()
        && request.isRequest()
        && timeout.matches("\\d{1,15}")
        && now.isBefore(request.sentAt().plusMillis(Long.parseLong(timeout) + MAX_CLOCK_SKEW_MS));
  }

  /**
   * Sends the notice to the requester.
   *
   * @return whether the requester confirmed it
   * @throws ClientException if the broker does not forward the notice
   */
  public static boolean send(Received request, Exception failure) {
    String type = failure.getClass().getName();
    String text = failure.getMessage();
    Outgoing notice =
        Wire.replyTo(request, (text == null || text.isEmpty() ? type : text).getBytes(UTF_8))
            .property(FAILURE, type)
            .property(CONFIRM_TO, Wire.receiver(request));
    return Wire.exchange(request, id -> notice.property(CONFIRM_ID, id), CONFIRM_TIMEOUT);
  }

  /**
   * Checks whether a reply is a notice, and confirms it if so.
   *
   * @throws ListenerFailedException if it is a notice, and the listener's side has received the
   *     confirmation
   * @throws SendFailedException if it is a notice, and the confirmation may not have arrived
   */
  public static void check(Received response) {
    String type = response.property(FAILURE).orElse(null);
    if (type == null) {
      return;
    }
    String failure = type + ": " + response.text();
    String unconfirmed =
        "The listener failed and may process the request again, because its failure notice"
            + " could not be confirmed (%s): %s";
    try {
      if (!Wire.reply(response, confirmationOf(response))) {
        throw new SendFailedException(
            unconfirmed.formatted("the listener is not connected", failure));
      }
    } catch (ClientException e) {
      throw new SendFailedException(unconfirmed.formatted(e.getMessage(), failure), e);
    }
    throw new ListenerFailedException(type, failure);
  }

  private static Outgoing confirmationOf(Received notice) {
    Outgoing reply =
        Wire.with(Outgoing.to(notice.topic(), new byte[] {1}), PropertyCodec.TYPE, "reply");
    reply = Wire.with(reply, PropertyCodec.CORRELATION, notice.property(CONFIRM_ID).orElse(""));
    return Wire.with(reply, PropertyCodec.REPLY_TO, notice.property(CONFIRM_TO).orElse(""));
  }
}
