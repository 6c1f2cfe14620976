package io.escrowmq.broker.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.FakeConnection;
import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.operating.StoredAuthority;
import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.GrouplessProducer;
import io.escrowmq.spi.protocol.ServerPush.CheckTransaction;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.tx.RandomBytesSource;
import io.escrowmq.tx.requests.CheckChannel.CheckRequest;
import io.escrowmq.tx.requests.CheckChannel.CheckSendResult;
import io.escrowmq.tx.requests.TxHandle;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Which member of a group is asked about a transaction, and how often at most. */
final class ProducerGroupsTest {

  private static final String GROUP = "bank";
  private static final int SHARE = 10;

  private final ManualTimeSource time = new ManualTimeSource();
  private final Storage storage =
      InMemoryStorage.openInline(
          StorageSettings.defaults(Path.of("unused")), new StorageContext(time, Disk.real()));
  private final ProducerGroups groups =
      new ProducerGroups(
          time,
          new IdGenerator(RandomBytesSource.system()),
          SHARE,
          Set.of(),
          new StoredAuthority(
              storage,
              SecuritySettings.OPEN,
              false,
              new StoredAuditLog(storage, time, 0),
              time,
              _ -> List.of()),
          _ -> List.of(),
          _ -> Optional.empty());
  private final FakeConnection first = new FakeConnection("first");
  private final FakeConnection second = new FakeConnection("second");

  @Test
  void theSenderIsAskedWheneverItIsThere() {
    join(first, "c1");
    join(second, "c2");
    for (int i = 0; i < SHARE; i++) {
      assertThat(ask("c2", Optional.empty())).isEqualTo(new CheckSendResult.Written("c2"));
    }
    assertThat(first.pushes()).isEmpty();
    assertThat(second.pushes(CheckTransaction.class)).hasSize(SHARE);
  }

  @Test
  void withoutTheSenderTheOthersAreAskedInTurn() {
    join(first, "c1");
    join(second, "c2");
    for (int i = 0; i < SHARE; i++) {
      assertThat(ask("gone", Optional.empty())).isInstanceOf(CheckSendResult.Written.class);
    }
    assertThat(first.pushes()).hasSize(SHARE / 2);
    assertThat(second.pushes()).hasSize(SHARE / 2);
  }

  @Test
  void whoDidNotAnswerIsAskedOnlyIfNobodyElseIsThere() {
    join(first, "c1");
    join(second, "c2");
    assertThat(ask("c1", Optional.of("c1"))).isEqualTo(new CheckSendResult.Written("c2"));
    groups.leaveAll(second);
    assertThat(ask("c1", Optional.of("c1"))).isEqualTo(new CheckSendResult.Written("c1"));
    first.close();
    assertThat(ask("c1", Optional.of("c1"))).isEqualTo(new CheckSendResult.NotWritten());
    assertThat(groups.reachable(GROUP)).isFalse();
  }

  @Test
  void aClientOnAConnectionHasItsShareOfASecond() {
    join(first, "c1");
    assertThat(askOften(SHARE)).containsOnly(new CheckSendResult.Written("c1"));
    assertThat(ask("c1", Optional.empty()))
        .as("not counted as a question that nobody got")
        .isEqualTo(new CheckSendResult.Busy());
    time.advance(Duration.ofMillis(1000 / SHARE));
    assertThat(ask("c1", Optional.empty())).isEqualTo(new CheckSendResult.Written("c1"));
    assertThat(ask("c1", Optional.empty())).isEqualTo(new CheckSendResult.Busy());

    time.advance(Duration.ofHours(1));
    assertThat(askOften(SHARE + 1)).as("nothing is saved up").endsWith(new CheckSendResult.Busy());
    assertThat(first.pushes()).hasSize(2 * SHARE + 1);
    time.stepWallTo(time.nowMs() - Duration.ofHours(1).toMillis());
    assertThat(ask("c1", Optional.empty())).isEqualTo(new CheckSendResult.Busy());
    time.advance(Duration.ofSeconds(1));
    assertThat(ask("c1", Optional.empty())).isEqualTo(new CheckSendResult.Written("c1"));
  }

  @Test
  void whoHadItsShareLeavesTheQuestionToTheOthersAndOtherGroupsShareIt() {
    join(first, "c1");
    join(second, "c2");
    askOften(SHARE);
    assertThat(ask("c1", Optional.empty())).isEqualTo(new CheckSendResult.Written("c2"));
    groups.join(new ClientEndpoint(first, "c1"), "other");
    assertThat(ask("other", "c1", Optional.empty()))
        .as("the same client on the same connection, in another group")
        .isEqualTo(new CheckSendResult.Busy());
  }

  @Test
  void theRestartedSenderIsAskedFirstAndAnotherUserNever() {
    String sender = new GrouplessProducer("cards", "gone").senderId();
    join(first.producingAs(new GrouplessProducer("loans", "c1")), "c1");
    assertThat(ask(sender, Optional.empty())).isEqualTo(new CheckSendResult.NotWritten());

    join(second.producingAs(new GrouplessProducer("cards", "c2")), "c2");
    join(new FakeConnection("third").producingAs(new GrouplessProducer("cards", "c3")), "c3");
    assertThat(ask(sender, Optional.empty())).isEqualTo(new CheckSendResult.Written("c3"));
    assertThat(ask(sender, Optional.of("c3"))).isEqualTo(new CheckSendResult.Written("c2"));
  }

  private void join(FakeConnection connection, String clientId) {
    groups.join(new ClientEndpoint(connection, clientId), GROUP);
  }

  private List<CheckSendResult> askOften(int times) {
    return IntStream.range(0, times).mapToObj(_ -> ask("c1", Optional.empty())).toList();
  }

  private CheckSendResult ask(String sender, Optional<String> avoid) {
    return ask(GROUP, sender, avoid);
  }

  private CheckSendResult ask(String group, String sender, Optional<String> avoid) {
    return groups
        .sendCheckBack(
            new CheckRequest(
                new TxHandle(1, 2),
                group,
                SampleMessages.message(new QueueId("t", 0), "half"),
                1,
                sender,
                avoid))
        .toCompletableFuture()
        .join();
  }
}
