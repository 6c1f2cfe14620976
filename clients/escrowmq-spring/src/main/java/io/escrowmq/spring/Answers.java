package io.escrowmq.spring;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import java.sql.SQLException;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.UnexpectedRollbackException;

/**
 * Sends a listener's reply, or its failure, to the requester.
 */
final class Answers {

  private static final Logger log = LoggerFactory.getLogger(Answers.class);

  private Answers() {}

  /**
   * Sends the return value of a listener method as the reply.
   * @throws SendFailedException if the reply does not reach the requester
   */
  static void reply(Received question, SentPayload answer) {
    String what = "the reply to message " + question.id() + " was not sent: ";
    try {
      Outgoing reply =
          MessageDraft.withHeaders(
              Wire.replyTo(question, answer.body().array()), answer.headers().properties());
      if (!Wire.reply(question, reply)) {
        throw new SendFailedException(what + "the requester is no longer connected");
      }
    } catch (ClientException | IllegalArgumentException e) {
      throw new SendFailedException(what + e.getMessage(), e);
    }
  }

  /**
   * Notifies the requester that the listener failed.
   * @return true if the requester has confirmed the notice, so that the message is done. False if the message is not a request, the requester is gone or does not support notices, or the outcome of the transaction is unknown; the message must then be redelivered
   */
  static boolean tellsFailure(Received question, Exception why) {
    if (!FailureNotices.areWelcome(question, Instant.now()) || !isRolledBack(why)) {
      return false;
    }
    try {
      return FailureNotices.tell(question, why);
    } catch (ClientException e) {
      log.debug("Message {} will be redelivered", question.id(), e);
      return false;
    }
  }

  /**
   * Returns whether the transaction was certainly rolled back. After a failed commit or a broken connection, the database may have changed.
   */
  static boolean isRolledBack(Exception why) {
    return Causes.of(why).noneMatch(Answers::leavesOpen);
  }

  private static boolean leavesOpen(Throwable cause) {
    if (cause instanceof TransactionException) {
      return !(cause instanceof UnexpectedRollbackException);
    }
    // SQLSTATE class 08 is a connection error; 57P is a PostgreSQL shutdown.
    return cause instanceof SQLException error
        && String.valueOf(error.getSQLState()).matches("08.*|57P.*");
  }
}
