package io.escrowmq.server.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.escrowmq.broker.history.FindingEpisode;
import io.escrowmq.broker.history.StoredHistory;
import io.escrowmq.node.NodeHealth;
import io.escrowmq.server.overview.Finding;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class FindingSamplerTest {

  @Test
  void anOutageIsRecordedAndTextsAboutSubjectsAreNot() {
    ManualTimeSource time = new ManualTimeSource();
    AtomicBoolean down = new AtomicBoolean();
    Finding parked =
        new Finding(
            "id",
            Finding.Code.CONSUMERS_BEHIND,
            Finding.Severity.ACT,
            2L,
            "fraud",
            null,
            null,
            "failed at IBAN DE89",
            "streams/fraud",
            "",
            null,
            null);
    try (InMemoryStorage storage =
        InMemoryStorage.openInline(
            StorageSettings.defaults(Path.of("unused")), new StorageContext(time, Disk.real()))) {
      StoredHistory history = new StoredHistory(storage);
      FindingSampler sampler =
          new FindingSampler(
              history,
              () -> {
                if (down.get()) {
                  throw new BrokerException(ErrorCode.NOT_SERVING, "no database", "");
                }
                return List.of(parked);
              },
              () -> new NodeHealth(false, "no database", "", StorageHealth.CLOSED, Map.of()),
              time);

      sampler.sample();
      down.set(true);
      assertThatThrownBy(sampler::sample).isInstanceOf(BrokerException.class);
      down.set(false);
      sampler.sample();

      assertThat(history.findings(0, Long.MAX_VALUE))
          .extracting(
              it -> it.finding().code(),
              it -> it.finding().text(),
              it -> it.finding().usesTopics(),
              FindingEpisode::active)
          .containsExactlyInAnyOrder(
              tuple("CONSUMERS_BEHIND", "", true, true),
              tuple("STORE_FAILING", "no database", false, false));
    }
  }
}
