package io.escrowmq.checkpoints;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.LinkFeature;
import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RepairKind;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest.Action;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Restores a consumer's database to a checkpoint that another store has issued. */
final class ReplacedStoreTest {

  private static final String GROUP = "bank";
  private static final QueueId QUEUE = new QueueId("credits", 0);
  private static final InboxCheckpoint NONE = new InboxCheckpoint(0, 0, 0, "");
  private static final InetSocketAddress ADDRESS =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 10_911);

  private final ManualTimeSource time = new ManualTimeSource();
  private final Shard former = new Shard();
  private final Shard replacement = new Shard();

  private final class Shard {
    private final InMemoryStorage storage =
        InMemoryStorage.openInline(
            StorageSettings.defaults(Path.of("unused")), new StorageContext(time, Disk.real()));
    private final MessageBroker broker =
        MessageBroker.start(
            BrokerSettings.DEFAULT,
            storage,
            new BrokerRuntime(time, (_, _) -> () -> {}, Runnable::run),
            () -> {},
            LinkFeature.Factory.NONE);

    Shard() {
      broker.advertise(ADDRESS);
      broker.topics().createOrUpdate(TopicConfig.of(QUEUE.topic(), 1));
    }

    CheckpointResponse present(Action action, InboxCheckpoint checkpoint, boolean inboxCleaned) {
      time.advance(Duration.ofSeconds(1));
      return broker
          .offsets()
          .checkpoint(
              new CheckpointRequest(
                  GROUP,
                  Set.of(QUEUE.topic()),
                  "broker-a",
                  "",
                  "bank",
                  "instance",
                  action,
                  checkpoint,
                  inboxCleaned,
                  0,
                  "",
                  CheckpointRequest.NO_REBUILDS));
    }

    /** Commits the offsets of new messages, and returns the next checkpoint. */
    InboxCheckpoint consume(int messages, InboxCheckpoint last) {
      present(Action.POLL, last, false);
      for (int sent = 0; sent < messages; sent++) {
        broker
            .sending()
            .send(
                new SendRequestBuilder(QUEUE.topic())
                    .queue(QUEUE.queue())
                    .sender("payer", "", ADDRESS, time.nowMs())
                    .contents("", ByteBuffer.allocate(1))
                    .build())
            .toCompletableFuture()
            .join();
      }
      broker.offsets().commit(GROUP, QUEUE, storage.log().bounds(QUEUE).max());
      InboxCheckpoint next = present(Action.WRITE, last, false).next().orElseThrow();
      present(Action.POLL, next, false);
      return next;
    }

    RecoveryEvent returnTo(InboxCheckpoint checkpoint, boolean inboxCleaned) {
      present(Action.RETURN, checkpoint, inboxCleaned);
      return BrokerAdmin.of(broker).recovery().list().getFirst();
    }

    void close() {
      broker.close();
      storage.close();
    }
  }

  @AfterEach
  void close() {
    former.close();
    replacement.close();
  }

  @Test
  void allMessagesOfTheReplacementAreReadAgain() {
    InboxCheckpoint backup = former.consume(2, NONE);
    replacement.consume(3, former.consume(1, backup));

    RecoveryEvent event = replacement.returnTo(backup, false);

    assertThat(replacement.broker.offsets().committed(GROUP, QUEUE, false)).hasValue(0);
    assertThat(event.repaired()).containsEntry(RepairKind.MESSAGES_REREAD, 3L);
    assertThat(event.unrepaired()).singleElement().asString().contains("first one in this store");
  }

  @Test
  void aCleanedInboxStillPreventsTheReplay() {
    InboxCheckpoint backup = former.consume(2, NONE);
    replacement.consume(3, backup);

    RecoveryEvent event = replacement.returnTo(backup, true);

    assertThat(replacement.broker.offsets().committed(GROUP, QUEUE, false)).hasValue(3);
    assertThat(event.unrepaired()).asString().contains("inbox was cleaned");
  }

  @Test
  void aLaterCheckpointOfAnotherStoreStartsNoReplay() {
    replacement.consume(1, replacement.consume(2, NONE));

    RecoveryEvent event = replacement.returnTo(former.consume(2, NONE), false);

    assertThat(replacement.broker.offsets().committed(GROUP, QUEUE, false)).hasValue(3);
    assertThat(event.unrepaired()).singleElement().asString().contains("does not know the history");
  }
}
