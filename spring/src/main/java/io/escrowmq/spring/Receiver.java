package io.escrowmq.spring;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyContext;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyContext;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.exception.RemotingException;
import org.apache.rocketmq.remoting.protocol.heartbeat.MessageModel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An official consumer that hands its messages to a listener, and tells the server what becomes of
 * them.
 *
 * @param offsets of broadcasts
 */
record Receiver(
    DefaultMQPushConsumer consumer, Deliveries deliveries, Optional<MemoryOffsets> offsets) {

  private static final Logger log = LoggerFactory.getLogger(Receiver.class);
  private static final long DRAIN_MS = 20_000;
  private static final int USUAL_PULL = 32;

  /** To the server: no other delivery. */
  private static final int DEAD = -1;

  /** One may begin while the one before it still ends. */
  private static final AtomicLong NUMBERS = new AtomicLong();

  /** Not started yet. */
  static Receiver of(ServerAddress address, Deliveries deliveries) {
    Subscription subscription = deliveries.subscription();
    Subscription.Manner manner = subscription.manner();
    DefaultMQPushConsumer consumer =
        new DefaultMQPushConsumer(
            subscription.group(), address.signer(), new AllocateMessageQueueAveragely());
    consumer.setNamesrvAddr(address.servers());
    if (address.tls()) {
      consumer.setUseTLS(true);
    }
    consumer.setInstanceName(
        "listener-" + ProcessHandle.current().pid() + "-" + NUMBERS.incrementAndGet());
    // A group that is new receives what was sent before it was there.
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.setConsumeMessageBatchMaxSize(manner.batch());
    consumer.setPullBatchSize(Math.max(USUAL_PULL, manner.batch()));
    consumer.setConsumeThreadMin(manner.concurrency());
    consumer.setConsumeThreadMax(manner.concurrency());
    consumer.setMaxReconsumeTimes(subscription.attempts().mostRepeats());
    consumer.setAwaitTerminationMillisWhenShutdown(DRAIN_MS);
    Optional<MemoryOffsets> offsets =
        manner.broadcast() ? Optional.of(new MemoryOffsets()) : Optional.empty();
    offsets.ifPresent(own -> {
      consumer.setMessageModel(MessageModel.BROADCASTING);
      consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_LAST_OFFSET);
      consumer.setOffsetStore(own);
    });
    Receiver receiver = new Receiver(consumer, deliveries, offsets);
    if (manner.ordered()) {
      consumer.registerMessageListener((MessageListenerOrderly) receiver::inOrder);
    } else {
      consumer.registerMessageListener((MessageListenerConcurrently) receiver::atOnce);
    }
    return receiver;
  }

  void start() throws MQClientException {
    for (String topic : deliveries.subscription().topics()) {
      consumer.subscribe(topic, deliveries.subscription().selector());
    }
    consumer.start();
  }

  private ConsumeConcurrentlyStatus atOnce(
      List<MessageExt> messages, ConsumeConcurrentlyContext context) {
    List<Deliveries.Undone> undone = deliveries.work(messages);
    if (undone.isEmpty()) {
      return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
    }
    if (messages.size() == 1) {
      context.setDelayLevelWhenNextConsume(delayLevel(undone.get(0)));
      return ConsumeConcurrentlyStatus.RECONSUME_LATER;
    }
    // The others are done, and the client would have all of them delivered again.
    boolean told = true;
    for (Deliveries.Undone one : undone) {
      told &= givesBack(one);
    }
    return told
        ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS
        : ConsumeConcurrentlyStatus.RECONSUME_LATER;
  }

  private ConsumeOrderlyStatus inOrder(List<MessageExt> messages, ConsumeOrderlyContext context) {
    List<Deliveries.Undone> undone = deliveries.work(messages);
    if (undone.isEmpty()) {
      return ConsumeOrderlyStatus.SUCCESS;
    }
    Deliveries.Undone one = undone.get(0);
    Attempts attempts = deliveries.subscription().attempts();
    // After the last attempt the client gives the message up by itself.
    boolean early = one.step() == NextStep.DEAD_LETTER && one.attempt() < attempts.most();
    if (early && givesBack(one)) {
      return ConsumeOrderlyStatus.SUCCESS;
    }
    context.setSuspendCurrentQueueTimeMillis(attempts.orderedPauseMs(one.attempt()));
    return ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT;
  }

  private int delayLevel(Deliveries.Undone one) {
    return one.step() == NextStep.DEAD_LETTER
        ? DEAD
        : deliveries.subscription().attempts().delayLevel(one.attempt());
  }

  private boolean givesBack(Deliveries.Undone one) {
    MessageExt message = one.message();
    try {
      consumer.sendMessageBack(message, delayLevel(one), message.getBrokerName());
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (MQClientException | MQBrokerException | RemotingException e) {
      log.warn("Message {} cannot be given back now, and comes again", message.getMsgId(), e);
      return false;
    }
  }
}
