package io.escrowmq.links;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.CatalogCluster;
import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The topics that the links of a site with several shards create at the start. */
final class ShardedSiteTest {
  private final CatalogCluster cluster =
      new CatalogCluster(2, BrokerSettings.DEFAULT, false, LinkComponents::newEngine);

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void anInboundTopicStaysOnTheShardOfDevices() {
    activateCatalog();

    configure(cluster.broker(0), List.of("prices"));
    cluster.settle();

    assertThat(cluster.catalog().differences()).isEmpty();
    assertThat(shardsOf("prices")).containsExactly(0);
    assertThat(shardsOf("sales")).containsExactly(0, 1);
  }

  @Test
  void aShardThatAwaitsTheCatalogStaysNewDespiteItsOutboundTopics() {
    User ann = new User("ann", new Secret("ann-secret"), User.Type.NORMAL, User.Status.ENABLED);
    for (int shard = 0; shard < 2; shard++) {
      cluster.broker(shard).authority().users().create(ann);
      configure(cluster.broker(shard), List.of());
    }
    MessageBroker added = cluster.addShard();
    configure(added, List.of());

    activateCatalog();

    assertThat(shardsOf(SagaDesk.TOPIC)).containsExactly(0, 1);
    assertThat(shardsOf("sales")).containsExactly(0, 1);
    assertThat(added.authority().users().list()).containsExactly(ann);
  }

  private static void configure(MessageBroker broker, List<String> inbound) {
    LinkEngine.of(broker).configure("shop", "1", Map.of("centre", List.of("sales")), inbound);
  }

  private void activateCatalog() {
    cluster.upgraded = true;
    cluster.settle();
  }

  private List<Integer> shardsOf(String topic) {
    return cluster.catalog().image().topic(topic).orElseThrow().layout().shards();
  }
}
