package io.escrowmq.server.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.node.names.NamedBroker;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.quotas.QuotaEntity;
import io.escrowmq.spi.protocol.quotas.QuotaKind;
import io.escrowmq.spi.protocol.quotas.QuotaLimits;
import io.escrowmq.spi.protocol.quotas.QuotaUsage;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Each way to send passes every wrapper: permissions, quotas, broker names and the test hooks. */
@ParameterizedClass
@EnumSource(SendEntryPoint.class)
final class SendEntryPointsTest {
  private static final String TOPIC = "orders";
  private static final int QUEUES = 4;
  private static final InetSocketAddress HOST =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
  private static final User ROOT =
      new User("root", new Secret("secret-of-root"), User.Type.SUPER, User.Status.ENABLED);

  @Parameter SendEntryPoint entryPoint;

  private final InMemoryStorage storage =
      InMemoryStorage.open(StorageSettings.defaults(Path.of("unused")), StorageContext.system());
  private final MessageBroker broker =
      MessageBroker.start(
          BrokerSettings.DEFAULT.withSecurity(
              new SecuritySettings(true, Optional.of(ROOT), Duration.ofDays(1))),
          storage,
          TimeSource.system());
  private final EventTimeline timeline = new EventTimeline(TimeSource.system());
  private final PlannedFailures failures = new PlannedFailures();

  @BeforeEach
  void createTopic() {
    broker.advertise(HOST);
    broker.topics().createOrUpdate(TopicConfig.of(TOPIC, QUEUES));
  }

  @AfterEach
  void close() {
    broker.close();
    storage.close();
  }

  @Test
  void aUserWithoutPermissionIsRefused() {
    User guest = new User("guest", new Secret("secret"), User.Type.NORMAL, User.Status.ENABLED);
    broker.authority().users().create(guest);

    assertThatThrownBy(() -> send(entryPoint, guest))
        .isInstanceOfSatisfying(
            BrokerException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.NO_PERMISSION));
    assertThat(queueSizes()).containsOnly(0L);
  }

  @Test
  void theQuotasOfUserAndTopicAreChargedOnce() {
    QuotaEntity user = QuotaEntity.user(ROOT.name());
    QuotaEntity topic = QuotaEntity.topic(TOPIC);
    QuotaLimits limits = new QuotaLimits(Map.of(QuotaKind.MESSAGES_IN, 1_000L));
    broker.operations().quotas().put(user, limits);
    broker.operations().quotas().put(topic, limits);

    send(entryPoint, ROOT);

    assertThat(broker.operations().quotas().usage())
        .extracting(QuotaUsage::entity, QuotaUsage::total)
        .containsExactlyInAnyOrder(tuple(user, 1L), tuple(topic, 1L));
  }

  @Test
  void theMessageReachesTheQueueOfItsBrokerNameAndTheTimeline() {
    send(entryPoint, ROOT);

    assertThat(queueSizes()).containsExactly(0L, 0L, 0L, 1L);
    assertThat(timeline.lines()).filteredOn(it -> it.endsWith(" sent to orders")).hasSize(1);
  }

  @Test
  void aPlannedFailureRefusesOneSend() {
    failures.plan("send", 1);

    assertThatThrownBy(() -> send(entryPoint, ROOT)).hasMessageContaining("the test injected");
    if (entryPoint == SendEntryPoint.RECORD_BATCHES) {
      assertThatThrownBy(() -> send(SendEntryPoint.REPEATABLE, ROOT))
          .as("the single send with which the light client follows a refused batch")
          .hasMessageContaining("the test injected");
    }
    assertThat(queueSizes()).containsOnly(0L);
    assertThat(timeline.lines()).filteredOn(it -> it.contains("orders: refused")).hasSize(1);

    send(entryPoint, ROOT);
    assertThat(queueSizes()).containsOnlyOnce(1L);
  }

  @Test
  void aPlannedLossOfADecisionStopsOnlyTransactions() {
    failures.plan("decision", 1);

    if (entryPoint == SendEntryPoint.MULTI_MESSAGE_TRANSACTION
        || entryPoint == SendEntryPoint.ORDERED_TRANSACTION) {
      assertThatThrownBy(() -> send(entryPoint, ROOT)).hasMessageContaining("the test injected");
      assertThat(queueSizes()).containsOnly(0L);
      assertThat(timeline.lines()).last().asString().contains("says COMMIT", "refused");
    }
    send(entryPoint, ROOT);
    assertThat(queueSizes()).containsOnlyOnce(1L);
  }

  /** Sends to the second queue of the second broker name. */
  private void send(SendEntryPoint through, User user) {
    Caller caller =
        Caller.of(
            broker.authority().principal(user.name()).orElseThrow(), HOST.getAddress(), _ -> {});
    through.send(
        new BrokerInterceptor(timeline, failures, new KeepAliveReplayer())
            .around(NamedBroker.of(broker, List.of(broker.identity().name(), "second")).getLast())
            .as(caller),
        new SendRequestBuilder(TOPIC)
            .sender("shop", "client", HOST, 1)
            .queue(1)
            .contents("UNIQ_KEY\1" + SendEntryPoint.MESSAGE_ID + "\2", UTF_8.encode("order"))
            .build());
  }

  private List<Long> queueSizes() {
    return IntStream.range(0, QUEUES)
        .mapToObj(queue -> storage.log().bounds(new QueueId(TOPIC, queue)).size())
        .toList();
  }
}
