package io.escrowmq.compatibility;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.consumer.AckCallback;
import org.apache.rocketmq.client.consumer.AckResult;
import org.apache.rocketmq.client.consumer.AckStatus;
import org.apache.rocketmq.client.consumer.PopCallback;
import org.apache.rocketmq.client.consumer.PopResult;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.protocol.header.AckMessageRequestHeader;
import org.apache.rocketmq.remoting.protocol.header.PopMessageRequestHeader;

/** Pops messages and acknowledges them one by one, through the official client's internal API. */
final class PopClient {
  private static final long INVISIBLE_MS = 600_000;

  private final ServerClients clients;
  private final String group;
  private final String topic;

  PopClient(ServerClients clients, String group, String topic) {
    this.clients = clients;
    this.group = group;
    this.topic = topic;
  }

  List<MessageExt> pop(int max) throws Exception {
    return pop(max, false);
  }

  List<MessageExt> pop(int max, boolean ordered) throws Exception {
    PopMessageRequestHeader header = new PopMessageRequestHeader();
    header.setConsumerGroup(group);
    header.setTopic(topic);
    header.setQueueId(-1);
    header.setOrder(ordered);
    header.setMaxMsgNums(max);
    header.setInvisibleTime(INVISIBLE_MS);
    header.setPollTime(0);
    header.setBornTime(1);
    header.setInitMode(0);
    header.setExpType("TAG");
    header.setExp("*");
    CompletableFuture<List<MessageExt>> answer = new CompletableFuture<>();
    clients
        .api()
        .popMessageAsync(
            clients.brokerName(),
            clients.broker(),
            header,
            ServerClients.TIMEOUT_MS,
            new PopCallback() {
              @Override
              public void onSuccess(PopResult result) {
                List<MessageExt> found = result.getMsgFoundList();
                answer.complete(found == null ? List.of() : found);
              }

              @Override
              public void onException(Throwable failure) {
                answer.completeExceptionally(failure);
              }
            });
    return answer.get(ServerClients.TIMEOUT_MS, TimeUnit.MILLISECONDS);
  }

  void acknowledge(MessageExt message) throws Exception {
    AckMessageRequestHeader header = new AckMessageRequestHeader();
    header.setConsumerGroup(group);
    header.setTopic(topic);
    header.setQueueId(message.getQueueId());
    header.setOffset(message.getQueueOffset());
    header.setExtraInfo(message.getProperty(MessageConst.PROPERTY_POP_CK));
    CompletableFuture<AckResult> answer = new CompletableFuture<>();
    clients
        .api()
        .ackMessageAsync(
            clients.broker(),
            ServerClients.TIMEOUT_MS,
            new AckCallback() {
              @Override
              public void onSuccess(AckResult result) {
                answer.complete(result);
              }

              @Override
              public void onException(Throwable failure) {
                answer.completeExceptionally(failure);
              }
            },
            header);
    if (answer.get(ServerClients.TIMEOUT_MS, TimeUnit.MILLISECONDS).getStatus() != AckStatus.OK) {
      throw new IllegalStateException("not acknowledged: " + message);
    }
  }
}
