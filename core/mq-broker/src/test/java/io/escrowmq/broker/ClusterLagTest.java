package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.topics.GroupStartPosition;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A group's lag includes the shards that its consumers have not polled. */
final class ClusterLagTest {

  private static final QueueId QUEUE = new QueueId("payments", 0);

  @AutoClose private final CatalogCluster cluster = new CatalogCluster(3);

  @BeforeEach
  void sendTwoToEachShard() {
    cluster.settle();
    cluster
        .catalog()
        .change(it -> it.put(CatalogKind.TOPIC, "payments", TopicConfig.of("payments", 1)));
    configure(Map.of());
    send();
    send();
  }

  private void configure(Map<String, String> attributes) {
    GroupConfig group = GroupConfig.of("ledger", 3).withAttributes(attributes);
    cluster.catalog().change(it -> it.put(CatalogKind.GROUP, "ledger", group));
    cluster.settle();
  }

  private void send() {
    for (int shard = 0; shard < 3; shard++) {
      BrokerFixture.get(
          cluster.broker(shard).sending().send(Requests.to("payments").body("m").build()));
    }
  }

  private void commitOnShardOne(long offset) {
    cluster.broker(1).offsets().commit("ledger", QUEUE, offset);
    cluster.pass(Duration.ofSeconds(10));
  }

  private GroupAdmin admin(int shard) {
    return BrokerAdmin.of(cluster.broker(shard)).groups();
  }

  private List<Long> lags() {
    return IntStream.range(0, 3).mapToObj(it -> admin(it).status("ledger").lag()).toList();
  }

  @Test
  void theLagCoversAllShardsUntilTheOffsetsAreDeleted() {
    assertThat(lags()).containsOnly(0L);

    commitOnShardOne(1);

    assertThat(lags()).containsExactly(2L, 1L, 2L);
    assertThat(admin(2).statuses()).singleElement().matches(it -> it.lag() == 2);
    assertThat(admin(2).statusesIn("payments")).singleElement().matches(it -> it.lag() == 2);
    assertThat(cluster.broker(2).operations().groups().consuming("payments"))
        .containsExactly("ledger");
    assertThat(admin(2).previewDeletion("ledger").unread()).isEqualTo(2);

    cluster.pass(Duration.ofMinutes(2));
    IntStream.range(0, 3).forEach(it -> admin(it).deleteOffsets("ledger", "payments", false));
    assertThat(lags()).containsOnly(0L);
  }

  @Test
  void anUnpolledShardCountsFromTheStartOfTheGroup() {
    cluster.settle();
    String now = Instant.ofEpochMilli(cluster.time().nowMs()).toString();
    configure(Map.of(GroupStartPosition.ATTRIBUTE, now));
    send();

    commitOnShardOne(3);

    assertThat(lags()).containsExactly(1L, 0L, 1L);
  }

  @Test
  void anUnreadableShardKeepsItsKnownGroups() {
    commitOnShardOne(1);
    assertThat(admin(0).status("ledger").lag()).isEqualTo(2);

    cluster.unreadable.add(1);

    assertThat(admin(0).status("ledger").lag()).isEqualTo(2);
  }
}
