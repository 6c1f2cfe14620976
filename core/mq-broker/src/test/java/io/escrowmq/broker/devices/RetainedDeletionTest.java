package io.escrowmq.broker.devices;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.BrokerFixture;
import io.escrowmq.broker.ManualScheduler;
import io.escrowmq.broker.SwitchableStorage;
import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.settings.RetainedLimits;
import io.escrowmq.spi.protocol.devices.DeviceRows;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class RetainedDeletionTest {

  private static final QueueId QUEUE = new QueueId("t", 0);

  private final Message large = SampleMessages.message(QUEUE, "x".repeat(1_500_000));

  @AutoClose
  private final SwitchableStorage engine =
      new SwitchableStorage(
          InMemoryStorage.openInline(
              StorageSettings.defaults(Path.of("unused")), StorageContext.system()),
          Set.of());

  @Test
  void largeMessagesAreDeletedInBatchesOfBoundedSize() {
    ManualTimeSource time = new ManualTimeSource();
    DeviceAdmin admin =
        new DeviceAdmin(
            engine,
            new BrokerRuntime(time, new ManualScheduler(time), Runnable::run),
            RetainedLimits.DEFAULT,
            new StoredAuditLog(engine, time, 1));
    for (int i = 0; i < 5; i++) {
      RetainedMessageStore.PathChange put = admin.retainedStore().put("t/" + i, "", large, false);
      BrokerFixture.get(engine.write(WriteBatch.builder().addAll(put.mutations()).build()));
      put.completed().accept(true);
    }
    assertThat(admin.deleteRetained("t/#")).isEqualTo(5);
    assertThat(engine.takeDeletionCounts(DeviceRows.PREFIX + "retained"))
        .containsExactly(2L, 2L, 1L);
  }
}
