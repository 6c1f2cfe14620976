package io.escrowmq.spring.internal.listening;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.messages.PayloadConverter;
import io.escrowmq.spring.internal.messages.SentPayload;
import io.escrowmq.spring.internal.sending.FailureNotices;
import io.escrowmq.spring.internal.transactions.PartialCommitException;
import java.sql.SQLException;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.UnexpectedRollbackException;

/** Sends a listener's reply, or its failure, to the requester. */
final class ListenerReplies {

  private static final Logger log = LoggerFactory.getLogger(ListenerReplies.class);
  private static final String NOT_SENT = "The reply of {} to {} did not reach the requester";

  private ListenerReplies() {}

  /**
   * Sends the method's result to the requester. A failure is only logged, because the method's
   * effects are already complete and the request must not be redelivered.
   */
  static void reply(
      Received request, Object result, PayloadConverter converter, ListenerMethod method) {
    try {
      SentPayload answer = SentPayload.of(result, null, converter);
      Outgoing reply = Wire.replyTo(request, answer.body().array());
      if (!Wire.reply(request, MessageDraft.withHeaders(reply, answer.headers().properties()))) {
        log.warn(NOT_SENT + ", which is no longer connected", method, request.id());
      }
    } catch (ClientException | IllegalArgumentException | MessageConversionException e) {
      log.warn(NOT_SENT, method, request.id(), e);
    }
  }

  /**
   * Notifies the requester that the listener failed.
   *
   * @return true if the requester has confirmed the notice, so that the message is done. False if
   *     the message is not a request, the requester is gone or does not support notices, or the
   *     outcome of the transaction is unknown; the message must then be redelivered
   */
  static boolean notifyRequester(Received request, Exception failure) {
    if (!FailureNotices.isAwaited(request, Instant.now()) || !isRolledBack(failure)) {
      return false;
    }
    try {
      return FailureNotices.send(request, failure);
    } catch (ClientException e) {
      log.debug("Message {} will be redelivered", request.id(), e);
      return false;
    }
  }

  /**
   * Returns whether the transaction was certainly rolled back. After a failed commit or a broken
   * connection, the database may have changed.
   */
  static boolean isRolledBack(Exception failure) {
    return CauseChain.of(failure).noneMatch(ListenerReplies::isOutcomeUnknown);
  }

  private static boolean isOutcomeUnknown(Throwable cause) {
    if (cause instanceof TransactionException) {
      return !(cause instanceof UnexpectedRollbackException);
    }
    if (cause instanceof PartialCommitException) {
      return true;
    }
    // SQLSTATE class 08 is a connection error; 57P is a PostgreSQL shutdown.
    return cause instanceof SQLException error
        && String.valueOf(error.getSQLState()).matches("08.*|57P.*");
  }
}
