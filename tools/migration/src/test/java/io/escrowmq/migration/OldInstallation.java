package io.escrowmq.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.rocketmq.client.consumer.AckCallback;
import org.apache.rocketmq.client.consumer.AckResult;
import org.apache.rocketmq.client.consumer.AckStatus;
import org.apache.rocketmq.client.consumer.PopCallback;
import org.apache.rocketmq.client.consumer.PopResult;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.common.message.MessageRequestMode;
import org.apache.rocketmq.remoting.protocol.body.AclInfo;
import org.apache.rocketmq.remoting.protocol.body.UserInfo;
import org.apache.rocketmq.remoting.protocol.header.AckMessageRequestHeader;
import org.apache.rocketmq.remoting.protocol.header.PopMessageRequestHeader;
import org.apache.rocketmq.remoting.protocol.header.UpdateConsumerOffsetRequestHeader;

/** Puts a RocketMQ cluster into the states that its consumers and administrators cause. */
record OldInstallation(OldCluster cluster) {

  private static final long TIMEOUT_MS = 30_000;

  private MQClientAPIImpl client() {
    return cluster.client();
  }

  private String address(String broker) throws Exception {
    return client()
        .getBrokerClusterInfo(TIMEOUT_MS)
        .getBrokerAddrTable()
        .get(broker)
        .selectBrokerAddr();
  }

  /** Creates a user that may send to and consume the resources. */
  void createUser(String broker, String name, String secret, List<String> resources)
      throws Exception {
    client().createUser(address(broker), UserInfo.of(name, secret, "Normal"), TIMEOUT_MS);
    client()
        .createAcl(
            address(broker),
            AclInfo.of("User:" + name, resources, List.of("Pub", "Sub"), List.of(), "Allow"),
            TIMEOUT_MS);
  }

  void commit(String group, MessageQueue queue, long offset) throws Exception {
    UpdateConsumerOffsetRequestHeader header = new UpdateConsumerOffsetRequestHeader();
    header.setConsumerGroup(group);
    header.setTopic(queue.getTopic());
    header.setQueueId(queue.getQueueId());
    header.setCommitOffset(offset);
    client().updateConsumerOffset(address(queue.getBrokerName()), header, TIMEOUT_MS);
  }

  /** Reports a failure. The level -1 makes a dead letter. */
  void sendBack(String group, SendResult sent, int delayLevel) throws Exception {
    MessageQueue queue = sent.getMessageQueue();
    MessageExt message = cluster.producer().viewMessage(queue.getTopic(), sent.getOffsetMsgId());
    String broker = queue.getBrokerName();
    client()
        .consumerSendMessageBack(
            address(broker), broker, message, group, delayLevel, TIMEOUT_MS, 16);
  }

  void awaitEnd(MessageQueue queue, long end) throws Exception {
    String address = address(queue.getBrokerName());
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> client().getMaxOffset(address, queue, TIMEOUT_MS) == end);
  }

  /** Switches the group to POP for the queue's topic, on the queue's broker. */
  void switchToPop(String group, MessageQueue queue, int sharedQueues) throws Exception {
    client()
        .setMessageRequestMode(
            address(queue.getBrokerName()),
            queue.getTopic(),
            group,
            MessageRequestMode.POP,
            sharedQueues,
            TIMEOUT_MS);
  }

  /** Switches the group to POP, pops the queue's messages, and acknowledges only the first. */
  void popAndAcknowledgeFirst(String group, MessageQueue queue, int count, Duration invisible)
      throws Exception {
    awaitEnd(queue, count);
    String address = address(queue.getBrokerName());
    switchToPop(group, queue, 0);
    PopMessageRequestHeader pop = new PopMessageRequestHeader();
    pop.setConsumerGroup(group);
    pop.setTopic(queue.getTopic());
    pop.setQueueId(queue.getQueueId());
    pop.setMaxMsgNums(count);
    pop.setInvisibleTime(invisible.toMillis());
    pop.setBornTime(System.currentTimeMillis());
    Answer popped = new Answer(new CompletableFuture<>());
    client().popMessageAsync(queue.getBrokerName(), address, pop, TIMEOUT_MS, popped);
    List<MessageExt> messages = ((PopResult) popped.result().join()).getMsgFoundList();
    assertThat(messages).hasSize(count);
    AckMessageRequestHeader ack = new AckMessageRequestHeader();
    ack.setConsumerGroup(group);
    ack.setTopic(queue.getTopic());
    ack.setQueueId(queue.getQueueId());
    ack.setOffset(messages.getFirst().getQueueOffset());
    ack.setExtraInfo(messages.getFirst().getProperty(MessageConst.PROPERTY_POP_CK));
    Answer acknowledged = new Answer(new CompletableFuture<>());
    client().ackMessageAsync(address, TIMEOUT_MS, acknowledged, ack);
    assertThat(((AckResult) acknowledged.result().join()).getStatus()).isEqualTo(AckStatus.OK);
  }

  private record Answer(CompletableFuture<Object> result) implements PopCallback, AckCallback {

    @Override
    public void onSuccess(PopResult popped) {
      result.complete(popped);
    }

    @Override
    public void onSuccess(AckResult acknowledged) {
      result.complete(acknowledged);
    }

    @Override
    public void onException(Throwable failure) {
      result.completeExceptionally(failure);
    }
  }
}
