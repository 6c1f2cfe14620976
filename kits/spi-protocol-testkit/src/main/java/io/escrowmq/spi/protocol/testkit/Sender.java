package io.escrowmq.spi.protocol.testkit;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import java.util.List;

/**
 * A sending client. Each method returns once the server has acknowledged the request. If the
 * request is rejected or gets no response, the method throws the client's exception, whose text, or
 * that of a cause, contains the server's reason for a rejection. Used by one thread at a time.
 */
public interface Sender extends AutoCloseable {

  /** Sends a message outside of a transaction. */
  void send(PlainMessage message) throws Exception;

  /** Sends messages to one topic with one request. */
  default void sendBatch(List<PlainMessage> messages) throws Exception {
    throw new UnsupportedOperationException("this protocol sends one message at a time");
  }

  /** Sends a message that is invisible to consumers until its transaction is committed. */
  default HeldMessage hold(PlainMessage message) throws Exception {
    throw new UnsupportedOperationException("this protocol has no transactions");
  }

  /**
   * A half message, which waits for the decision of its transaction. A decision may be repeated. A
   * decision that differs from the recorded one throws an exception whose message names the
   * recorded decision: it contains {@code commit} or {@code roll}, in upper or lower case.
   */
  interface HeldMessage {

    /** Makes the message visible. */
    void commit() throws Exception;

    /** Discards the message. */
    void rollback() throws Exception;
  }
}
