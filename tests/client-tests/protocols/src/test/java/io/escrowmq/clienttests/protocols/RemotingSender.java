package io.escrowmq.clienttests.protocols;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.protocol.testkit.Sender;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.rocketmq.client.hook.SendMessageContext;
import org.apache.rocketmq.client.hook.SendMessageHook;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.client.producer.selector.SelectMessageQueueByHash;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageType;

/** A producer of the official client. */
final class RemotingSender implements Sender {

  /** Above the server's limit, so that the server rejects a large message, and not the client. */
  private static final int MAX_BYTES = 10_000_000;

  private final TransactionMQProducer producer;
  private final String broker;
  private final Map<String, SendResult> halves = new ConcurrentHashMap<>();

  RemotingSender(ServerUnderTest server, Login login) throws Exception {
    producer =
        RemotingProtocol.configured(
            new TransactionMQProducer(
                "senders-" + UUID.randomUUID(), RemotingProtocol.signed(login)),
            server);
    producer.setTransactionListener(RemotingTransaction.LISTENER);
    producer.setRetryTimesWhenSendFailed(0);
    producer.setSendMsgTimeout(20_000);
    producer.setMaxMessageSize(MAX_BYTES);
    producer.getDefaultMQProducerImpl().registerSendMessageHook(new HalfMessages(halves));
    producer.start();
    broker = RemotingAdmin.text(server.address(RemotingProtocol.ID));
  }

  /** Records the responses to half messages. */
  private record HalfMessages(Map<String, SendResult> answers) implements SendMessageHook {

    @Override
    public String hookName() {
      return "half messages";
    }

    @Override
    public void sendMessageBefore(SendMessageContext context) {}

    @Override
    public void sendMessageAfter(SendMessageContext context) {
      SendResult answer = context.getSendResult();
      if (context.getMsgType() == MessageType.Trans_Msg_Half && answer != null) {
        answers.put(answer.getMsgId(), answer);
      }
    }
  }

  @Override
  public void send(PlainMessage message) throws Exception {
    if (message.orderingKey().isEmpty()) {
      producer.send(official(message));
    } else {
      producer.send(official(message), new SelectMessageQueueByHash(), message.orderingKey());
    }
  }

  @Override
  public void sendBatch(List<PlainMessage> messages) throws Exception {
    producer.send(messages.stream().map(RemotingSender::official).toList());
  }

  @Override
  public HeldMessage hold(PlainMessage message) throws Exception {
    return RemotingTransaction.begin(producer, broker, halves, official(message));
  }

  private static Message official(PlainMessage message) {
    byte[] body = new byte[message.body().remaining()];
    message.body().duplicate().get(body);
    Message official = new Message(message.topic(), body);
    if (!message.tag().isEmpty()) {
      official.setTags(message.tag());
    }
    if (!message.keys().isEmpty()) {
      official.setKeys(message.keys());
    }
    if (!message.orderingKey().isEmpty()) {
      MessageAccessor.putProperty(official, PropertyNames.ORDERING_KEY, message.orderingKey());
    }
    if (message.deliverAtMs() > 0) {
      official.setDeliverTimeMs(message.deliverAtMs());
    }
    message.properties().forEach(official::putUserProperty);
    return official;
  }

  @Override
  public void close() {
    RemotingProtocol.shutdown(producer::shutdown);
  }
}
