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

/** What somebody who asked gets from a listener. */
final class Answers {

  private static final Logger log = LoggerFactory.getLogger(Answers.class);

  private Answers() {}

  /**
   * Sends what a method has returned.
   *
   * @throws SendFailedException if it does not reach who asked
   */
  static void reply(Received question, SentPayload answer) {
    String what = "the answer to message " + question.id() + " was not sent: ";
    try {
      Outgoing reply =
          MessageDraft.withHeaders(
              Wire.replyTo(question, answer.body().array()), answer.headers().properties());
      if (!Wire.reply(question, reply)) {
        throw new SendFailedException(what + "who asked is gone");
      }
    } catch (ClientException | IllegalArgumentException e) {
      throw new SendFailedException(what + e.getMessage(), e);
    }
  }

  /**
   * Tells who asked that the listener failed.
   *
   * @return true if he knows now that nothing happened: then the message is done. False for
   *     messages that ask nothing, for askers who are gone or do not understand failures, and if
   *     nobody can say what happened: then it has to be delivered again
   */
  static boolean tellsFailure(Received question, Exception why) {
    if (!FailureNotices.areWelcome(question, Instant.now()) || !isRolledBack(why)) {
      return false;
    }
    try {
      return FailureNotices.tell(question, why);
    } catch (ClientException e) {
      log.debug("Message {} is delivered again", question.id(), e);
      return false;
    }
  }

  /** A commit that failed, or a connection that broke, may have changed the database. */
  static boolean isRolledBack(Exception why) {
    return Causes.of(why).noneMatch(Answers::leavesOpen);
  }

  private static boolean leavesOpen(Throwable cause) {
    if (cause instanceof TransactionException) {
      return !(cause instanceof UnexpectedRollbackException);
    }
    // Class 08: the connection. 57P: the server of a PostgreSQL ended.
    return cause instanceof SQLException error
        && String.valueOf(error.getSQLState()).matches("08.*|57P.*");
  }
}
