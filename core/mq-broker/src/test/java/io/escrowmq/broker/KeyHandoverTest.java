package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Idempotency keys of a topic that moves from shard 0 to shard 1. */
final class KeyHandoverTest {

  private static final String TOPIC = "accounts";

  private final CatalogCluster cluster = new CatalogCluster(2);
  private TopicLayout layout;

  @BeforeEach
  void createTopic() {
    cluster.settle();
    moveTo(0);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private void moveTo(int shard) {
    cluster
        .catalog()
        .change(draft ->
            draft.updateTopic(
                TOPIC,
                _ -> TopicConfig.of(TOPIC, 1),
                Optional.of(Set.of(shard)),
                TopicChanges.NO_LIMIT));
    cluster.settle();
    layout = cluster.catalog().image().topic(TOPIC).orElseThrow().layout();
  }

  private static SendRequest request(String body, TopicLayout layout) {
    return Requests.to(TOPIC)
        .body(body)
        .property(PropertyNames.ORDERING_KEY, "a")
        .queue(0)
        .build()
        .toBuilder()
        .layoutVersion(layout.version())
        .build();
  }

  private long messagesOnShard1() {
    return cluster.storage(1).log().bounds(new QueueId(TOPIC, 0)).max();
  }

  private SentOnce sendUnchecked(String body, String key) {
    return get(
        cluster.broker(1).sending().sendOnce(request(body, layout.unchecked()), SendKey.of(key)));
  }

  @Test
  void aNewIdempotencyKeyNeedsNoFormerShardAlsoAfterARestart() {
    get(cluster.broker(0).sending().sendOnce(request("a1", layout), SendKey.of("known")));
    moveTo(1);
    cluster.stop(0);
    cluster.stop(1);
    cluster.start(1);

    assertThat(List.of(sendUnchecked("a2", "new"), sendUnchecked("a2", "new")))
        .map(it -> ((SentOnce.Stored) it).repeated())
        .containsExactly(false, true);
    assertThat(BrokerFixture.codeOf(() -> sendUnchecked("a1", "known")))
        .isEqualTo(ErrorCode.STALE_LAYOUT);
    assertThat(messagesOnShard1()).isOne();
  }

  @Test
  void eachResizeHandsOverTheKeysSinceTheLastOneIncludingDelayedOnes() {
    moveTo(1);
    moveTo(0);
    SendRequest delayed = Requests.to(TOPIC).property("TIMER_DELAY_SEC", "600").build();
    get(cluster.broker(0).sending().sendOnce(delayed, SendKey.of("delayed")));
    get(cluster.broker(0).sending().sendOnce(request("a1", layout), SendKey.of("known")));
    moveTo(1);
    SendRequest repeated = delayed.toBuilder().layoutVersion(layout.unchecked().version()).build();

    assertThat(
            List.<Runnable>of(
                () -> sendUnchecked("a1", "known"),
                () -> get(cluster.broker(1).sending().sendOnce(repeated, SendKey.of("delayed")))))
        .map(BrokerFixture::codeOf)
        .containsOnly(ErrorCode.STALE_LAYOUT);
    assertThat(get(cluster.broker(1).sending().sendOnce(repeated, SendKey.of("new"))))
        .isInstanceOf(SentOnce.Stored.class);
  }

  @Test
  void anUncheckedBulkSendStopsAtTheFirstKeyThatAFormerShardMayHave() {
    SendKey key = SendKey.of("bulk");
    get(cluster.broker(0).sending().sendOnce(request("a2", layout), key.numbered(1)));
    moveTo(1);

    var result =
        cluster
            .broker(1)
            .sending()
            .manual()
            .sendEach(
                Stream.of("a1", "a2", "a3").map(it -> request(it, layout.unchecked())).toList(),
                Stream.of(0, 1, 2).map(key::numbered).toList());

    assertThat(result.stored()).isOne();
    assertThat(messagesOnShard1()).isOne();
  }
}
