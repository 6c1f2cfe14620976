package io.escrowmq.client;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.jspecify.annotations.Nullable;

/** The way to the brokers. Thread-safe. */
interface Requests {

  /** The queues of the topic, on all brokers; none if there is no such topic. */
  List<MessageQueue> queues(String topic);

  /** Header fields and body. */
  record Request(Map<String, String> fields, ByteBuffer body) {

    byte[] bytes() {
      byte[] bytes = new byte[body.remaining()];
      body.duplicate().get(bytes);
      return bytes;
    }
  }

  /**
   * The same for several at once, which do not wait for each other.
   *
   * @return the answers in the order of the requests
   */
  default List<RemotingCommand> callAll(
      String broker, String topic, int code, List<Request> requests) throws EscrowException {
    List<RemotingCommand> answers = new ArrayList<>();
    for (Request request : requests) {
      answers.add(call(broker, topic, code, request.fields(), request.bytes()));
    }
    return answers;
  }

  /**
   * Whether the broker has said that it opens a transaction with its first message: then nobody has
   * to open it before.
   */
  default boolean opensByAdding(String broker) {
    return false;
  }

  /**
   * Sends until there is an answer that decides.
   *
   * @param topic a topic of that broker: whose route tells where it is
   * @return the answer to a request that succeeded
   */
  RemotingCommand call(
      String broker, String topic, int code, Map<String, String> fields, byte @Nullable [] body)
      throws EscrowException;
}
