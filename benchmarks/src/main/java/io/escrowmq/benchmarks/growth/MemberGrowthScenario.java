package io.escrowmq.benchmarks.growth;

import static io.escrowmq.benchmarks.growth.GrowthServer.REQUEST_TIMEOUT_MS;
import static io.escrowmq.benchmarks.growth.GrowthServer.require;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.common.message.MessageQueue;

/**
 * Grows the number of consumers of one group that start together, and measures the time until every
 * queue has exactly one owner.
 */
final class MemberGrowthScenario extends GrowthScenario {

  private static final int QUEUES_PER_MEMBER = 2;
  private static final int JOINS = 8;
  private static final int MAX_SIZE_FOR_REPEATS = 20;
  private static final Duration REBALANCE_TIMEOUT = Duration.ofMinutes(2);

  private final List<DefaultMQPushConsumer> members = new ArrayList<>();
  private String group = "";
  private double rebalanceSeconds;

  MemberGrowthScenario(GrowthServer server) {
    super(
        server,
        "members of a group that start together, for " + QUEUES_PER_MEMBER + " queues each",
        2);
  }

  @Override
  boolean isIncremental() {
    return false;
  }

  @Override
  void warmUp() throws Exception {
    for (int round = 0; round < 3; round++) {
      growTo(10);
    }
    close();
  }

  @Override
  void create(int from, int size) throws Exception {
    close();
    group = "growth-members-" + System.nanoTime();
    server.createTopic(group, size * QUEUES_PER_MEMBER);
    for (int number = 0; number < size; number++) {
      members.add(member(number));
    }
    GrowthServer.inParallel(0, size, number -> members.get(number).start());
    long started = System.nanoTime();
    awaitOwners(size * QUEUES_PER_MEMBER);
    rebalanceSeconds = (System.nanoTime() - started) / 1e9;
  }

  /**
   * Reports the slowest rebalance. Small groups are started repeatedly, because a rebalance stalls
   * only occasionally, and a single start would probably miss the stall.
   */
  @Override
  List<MeasuredValue> additionalValues() throws Exception {
    int size = members.size();
    double slowest = rebalanceSeconds;
    for (int again = 0; again < (size > MAX_SIZE_FOR_REPEATS ? 0 : JOINS - 1); again++) {
      growTo(size);
      slowest = Math.max(slowest, rebalanceSeconds);
    }
    String name = "all queues have one owner, after the starts";
    return List.of(new MeasuredValue(name, GrowthMeasure.REBALANCE, slowest));
  }

  private DefaultMQPushConsumer member(int number) throws Exception {
    DefaultMQPushConsumer member = new DefaultMQPushConsumer(group);
    member.setNamesrvAddr(server.nameServer());
    member.setInstanceName("growth-member-" + number + "-" + System.nanoTime());
    member.setConsumeThreadMin(1);
    member.setConsumeThreadMax(1);
    member.subscribe(group, "*");
    member.registerMessageListener(
        (MessageListenerConcurrently) (_, _) -> ConsumeConcurrentlyStatus.CONSUME_SUCCESS);
    return member;
  }

  private void awaitOwners(int queues) throws InterruptedException {
    long deadline = System.nanoTime() + REBALANCE_TIMEOUT.toNanos();
    while (!haveOneOwner(queues)) {
      if (System.nanoTime() > deadline) {
        throw new IllegalStateException(
            "after " + REBALANCE_TIMEOUT + " not every queue has exactly one owner: " + owners());
      }
      TimeUnit.MILLISECONDS.sleep(5);
    }
  }

  private boolean haveOneOwner(int queues) {
    Map<MessageQueue, Integer> owners = owners();
    return owners.size() == queues && owners.values().stream().allMatch(number -> number == 1);
  }

  @SuppressWarnings(
      "deprecation") // There is no other way to read the queues assigned to a consumer.
  private Map<MessageQueue, Integer> owners() {
    Map<MessageQueue, Integer> owners = new HashMap<>();
    for (DefaultMQPushConsumer member : members) {
      for (MessageQueue queue :
          member
              .getDefaultMQPushConsumerImpl()
              .getRebalanceImpl()
              .getProcessQueueTable()
              .keySet()) {
        if (queue.getTopic().equals(group)) {
          owners.merge(queue, 1, Integer::sum);
        }
      }
    }
    return owners;
  }

  @Override
  List<TimedQuery> queries() {
    return List.of(
        TimedQuery.overAll(
            "list of all (client)",
            () -> {
              int found = api.getConsumerIdListByGroup(broker, group, REQUEST_TIMEOUT_MS).size();
              require(found == members.size(), found + " members");
            }));
  }

  @Override
  public void close() {
    members.parallelStream().forEach(DefaultMQPushConsumer::shutdown);
    members.clear();
  }
}
