package io.escrowmq.client;

import java.util.List;
import java.util.Map;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.jspecify.annotations.Nullable;

/** A transport that sends nothing and reports success for every request. */
final class WarmUpTransport implements TransactionTransport {

  private static final String BROKER = "rehearsal";

  @Override
  public List<MessageQueue> queues(String topic) {
    return List.of(new MessageQueue(topic, BROKER, 0));
  }

  @Override
  public boolean opensImplicitly(String broker) {
    return true;
  }

  @Override
  public RemotingCommand call(
      String broker, String topic, int code, Map<String, String> fields, byte @Nullable [] body) {
    RemotingCommand response =
        RemotingCommand.createResponseCommand(TransactionCodes.SUCCESS, null);
    response.addExtField("transactionId", BROKER);
    return response;
  }
}
