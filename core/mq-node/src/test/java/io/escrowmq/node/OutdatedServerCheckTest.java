package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.node.isolation.OutdatedServerCheck;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class OutdatedServerCheckTest {
  private static final Duration LEASE = Duration.ofSeconds(6);

  private final ManualTimeSource manual = new ManualTimeSource();
  private final MemorySharedStore store = new MemorySharedStore(Path.of("unused"), 1, manual);
  private Runnable whileWaiting = () -> {};

  private final TimeSource time =
      new TimeSource() {
        @Override
        public long nowMs() {
          return manual.nowMs();
        }

        @Override
        public long nanos() {
          return manual.nanos();
        }

        @Override
        public boolean sleep(Duration duration) {
          manual.advance(duration);
          whileWaiting.run();
          return true;
        }
      };

  private final OutdatedServerCheck check = new OutdatedServerCheck(store, LEASE, time);

  private void announce(String server) {
    store.announce(new ServerState(server, "", "", true), LEASE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a/01234567", "a/0123456789"})
  void aRunningServerOfAnUnsupportedReleaseIsRefused(String server) {
    announce(server);
    whileWaiting = () -> announce(server);

    assertThatThrownBy(check::requireNone)
        .hasMessageContaining(server + " runs a release before 1.2.0")
        .isInstanceOfSatisfying(
            StorageException.class,
            it -> assertThat(it.remedy()).contains("Stop all servers for this upgrade"));
  }

  @Test
  void aKilledServerOnlyDelaysTheStart() {
    announce("a/0123456789");

    check.requireNone();

    assertThat(store.servers()).isEmpty();
  }

  @Test
  void aServerOfASupportedReleaseCausesNoDelay() {
    announce("a/0123456789ab");
    long startNanos = manual.nanos();

    check.requireNone();

    assertThat(manual.nanos()).isEqualTo(startNanos);
  }
}
