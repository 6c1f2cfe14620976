package io.escrowmq.client;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.jspecify.annotations.Nullable;

/** Sends transaction requests to brokers. Thread-safe. */
interface TransactionTransport {

  /** Returns the queues of a topic on all brokers, or an empty list if the topic does not exist. */
  List<MessageQueue> queues(String topic);

  /** The header fields and body of a request. */
  record Request(Map<String, String> fields, ByteBuffer body) {

    byte[] bytes() {
      byte[] bytes = new byte[body.remaining()];
      body.duplicate().get(bytes);
      return bytes;
    }
  }

  /**
   * Sends several requests as {@link #call} does. Implementations may send them without waiting for
   * earlier responses.
   *
   * @return the responses, in the order of the requests
   */
  default List<RemotingCommand> callAll(
      String broker, String topic, int code, List<Request> requests) throws EscrowException {
    List<RemotingCommand> responses = new ArrayList<>();
    for (Request request : requests) {
      responses.add(call(broker, topic, code, request.fields(), request.bytes()));
    }
    return responses;
  }

  /**
   * Whether the broker has advertised that it opens a transaction with the first message, so that
   * no separate open request is needed.
   */
  default boolean opensImplicitly(String broker) {
    return false;
  }

  /**
   * Sends a request, retrying until there is a definitive response or the retries are exhausted.
   *
   * @param topic a topic on that broker, whose route provides the broker's address
   * @return the success response
   */
  RemotingCommand call(
      String broker, String topic, int code, Map<String, String> fields, byte @Nullable [] body)
      throws EscrowException;
}
