package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.impl.factory.MQClientInstance;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.exception.RemotingException;
import org.apache.rocketmq.remoting.protocol.header.QueryConsumerOffsetRequestHeader;
import org.awaitility.Awaitility;

/** Polls the offsets of {@link ContinuingConsumer}'s group as a tool does. None may step back. */
final class OffsetMonitor implements AutoCloseable {

  private static final long POLL_INTERVAL_MS = 100;
  private static final long TIMEOUT_MS = 3_000;

  private final DefaultMQProducer tool = new DefaultMQProducer("offset-monitor");
  private final Map<MessageQueue, Long> offsets = new ConcurrentHashMap<>();
  private final List<String> violations = new CopyOnWriteArrayList<>();
  private final AtomicLong failedPolls = new AtomicLong();
  private final CountDownLatch closed = new CountDownLatch(1);

  OffsetMonitor(String nameServers) throws MQClientException {
    tool.setNamesrvAddr(nameServers);
    tool.setInstanceName("offsets-" + System.nanoTime());
    tool.start();
    Thread.ofPlatform().daemon().start(this::run);
  }

  /** Waits until the group's offsets have advanced. */
  void awaitProgress() {
    long before = sum();
    Awaitility.await()
        .atMost(Duration.ofMinutes(3))
        .untilAsserted(() ->
            assertThat(sum())
                .as("%s after %s failed polls", offsets, failedPolls)
                .isGreaterThan(before));
  }

  List<String> violations() {
    return violations;
  }

  private long sum() {
    return offsets.values().stream().mapToLong(Long::longValue).sum();
  }

  private void run() {
    try {
      while (!closed.await(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
        try {
          poll();
        } catch (MQClientException | MQBrokerException | RemotingException e) {
          failedPolls.incrementAndGet(); // A server is down, or a shard is moving.
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @SuppressWarnings("deprecation") // Only a deprecated API queries offsets from outside the group.
  private void poll()
      throws MQClientException, MQBrokerException, RemotingException, InterruptedException {
    var api = tool.getDefaultMQProducerImpl().getMqClientFactory().getMQClientAPIImpl();
    var route = api.getTopicRouteInfoFromNameServer(MixedLoad.PLAIN, TIMEOUT_MS);
    Map<String, String> addresses = new HashMap<>();
    route.getBrokerDatas().forEach(it -> addresses.put(it.getBrokerName(), it.selectBrokerAddr()));
    for (MessageQueue queue :
        MQClientInstance.topicRouteData2TopicSubscribeInfo(MixedLoad.PLAIN, route)) {
      QueryConsumerOffsetRequestHeader query = new QueryConsumerOffsetRequestHeader();
      query.setConsumerGroup(ContinuingConsumer.GROUP);
      query.setTopic(queue.getTopic());
      query.setQueueId(queue.getQueueId());
      query.setBrokerName(queue.getBrokerName());
      long offset =
          api.queryConsumerOffset(addresses.get(queue.getBrokerName()), query, TIMEOUT_MS);
      Long before = offsets.put(queue, offset);
      if (before != null && offset < before) {
        violations.add(
            "the offset of %s stepped back from %d to %d at %s"
                .formatted(queue, before, offset, Instant.now()));
      }
    }
  }

  @Override
  public void close() {
    closed.countDown();
    Shutdown.start(tool::shutdown);
  }
}
