package io.escrowmq.benchmarks.growth;

import static io.escrowmq.benchmarks.growth.GrowthServer.REQUEST_TIMEOUT_MS;
import static io.escrowmq.benchmarks.growth.GrowthServer.require;

import java.util.List;
import org.apache.rocketmq.client.consumer.PullResult;
import org.apache.rocketmq.client.consumer.PullStatus;
import org.apache.rocketmq.client.impl.CommunicationMode;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.common.sysflag.PullSysFlag;
import org.apache.rocketmq.remoting.protocol.header.PullMessageRequestHeader;

/** Grows the backlog of messages that a consumer group has not consumed. */
final class BacklogGrowthScenario extends GrowthScenario {

  private static final String TOPIC = "growth-backlog";
  private static final MessageQueue FIRST_QUEUE = new MessageQueue(TOPIC, "", 0);
  private static final String GROUP = "growth-behind";
  private static final int QUEUES = 8;
  private static final int BODY_BYTES = 256;
  private static final int PAGE = 1_024;
  private static final int WARM_UP = 100_000;

  private long firstSizeMs;

  BacklogGrowthScenario(GrowthServer server) {
    super(server, "unread messages", 10_000);
  }

  @Override
  void warmUp() throws Exception {
    server.createTopic(TOPIC, QUEUES);
    server.createTopic("growth-warm-up", QUEUES);
    server.createGroup(GROUP, TOPIC, QUEUES);
    server.send(0, WARM_UP, _ -> new Message("growth-warm-up", new byte[BODY_BYTES]));
  }

  @Override
  void create(int from, int to) throws Exception {
    server.send(from, to, _ -> new Message(TOPIC, new byte[BODY_BYTES]));
    if (firstSizeMs == 0) {
      firstSizeMs = System.currentTimeMillis();
    }
  }

  @Override
  List<TimedQuery> queries() {
    return List.of(
        TimedQuery.overAll("read all (client)", this::readAll),
        TimedQuery.lookup(
            "lag of the group (REST)",
            () -> server.get("/api/v1/groups/" + GROUP, "\"lag\":" + currentSize())),
        TimedQuery.lookup("first message of a queue (client)", () -> pull(0, 0, 1)),
        TimedQuery.lookup(
            "offset by timestamp (client)",
            () -> api.searchOffset(broker, FIRST_QUEUE, firstSizeMs, REQUEST_TIMEOUT_MS)));
  }

  private void readAll() throws Exception {
    long read = 0;
    for (int queue = 0; queue < QUEUES; queue++) {
      long offset = 0;
      PullResult page = pull(queue, 0, PAGE);
      while (page.getPullStatus() == PullStatus.FOUND) {
        offset = page.getNextBeginOffset();
        page = pull(queue, offset, PAGE);
      }
      read += offset;
    }
    require(read == currentSize(), read + " messages");
  }

  /** Pulls as the consumers of the official client do, but does not decode the messages. */
  private PullResult pull(int queue, long offset, int messages) throws Exception {
    PullMessageRequestHeader request = new PullMessageRequestHeader();
    request.setConsumerGroup(GROUP);
    request.setTopic(TOPIC);
    request.setQueueId(queue);
    request.setQueueOffset(offset);
    request.setMaxMsgNums(messages);
    request.setMaxMsgBytes(Integer.MAX_VALUE);
    request.setSysFlag(PullSysFlag.buildSysFlag(false, false, true, false));
    request.setCommitOffset(0L);
    request.setSuspendTimeoutMillis(0L);
    request.setSubscription("*");
    request.setSubVersion(0L);
    request.setExpressionType("TAG");
    return api.pullMessage(broker, request, REQUEST_TIMEOUT_MS, CommunicationMode.SYNC, null);
  }
}
