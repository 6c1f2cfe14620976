package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.InMemoryStorageProvider;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Servers of one store with settings that differ, or with one address. */
final class SharedSettingsCheckTest {

  @TempDir private Path directory;
  private NodeSettings open;
  private NodeSettings secured;
  private Storage storage;

  @BeforeEach
  void prepare() {
    open = NodeSettings.defaults(directory);
    storage = new InMemoryStorageProvider().open(open.storage(), StorageContext.system());
    User root =
        new User("root", new Secret("a secret of sixteen"), User.Type.SUPER, User.Status.ENABLED);
    secured =
        open.withBroker(open.broker().withSecurity(new SecuritySettings(true, Optional.of(root))));
  }

  @AfterEach
  void close() {
    storage.close();
  }

  @Test
  void aShardIsNotOpenToEverybodyOnlyBecauseItMoves() {
    new SharedSettingsCheck("a", _ -> true).compareAndRecord(0, storage, secured);
    assertThatThrownBy(
            () -> new SharedSettingsCheck("b", _ -> true).compareAndRecord(0, storage, open))
        .isInstanceOf(NodeStartException.class)
        .hasMessageContaining("security.enabled is false on server b and true on server a");
    // All were stopped, and changed.
    assertThatCode(
            () -> new SharedSettingsCheck("b", _ -> false).compareAndRecord(0, storage, open))
        .doesNotThrowAnyException();
    assertThatCode(
            () -> new SharedSettingsCheck("a", _ -> true).compareAndRecord(0, storage, secured))
        .as("one after the other, it is switched on")
        .doesNotThrowAnyException();
  }

  @Test
  void aShardIsNotAnotherBrokerOnlyBecauseItMoves() {
    BrokerSettings broker = open.broker();
    new SharedSettingsCheck("a", _ -> true)
        .compareAndRecord(1, storage, open.withBroker(broker.withName("escrowmq-1")));
    NodeSettings other = open.withBroker(broker.withName("bank-1"));
    assertThatThrownBy(
            () -> new SharedSettingsCheck("b", _ -> true).compareAndRecord(1, storage, other))
        .hasMessageContaining("broker-name is bank on server b and escrowmq on server a");
  }

  @Test
  void twoServersThatTellClientsOneAddressAreNamed() {
    ManualTimeSource time = new ManualTimeSource();
    MemorySharedStore store = new MemorySharedStore(directory, 1, time);
    store.announce(new ServerState("a/1", "a.bank:9876", "", true), Duration.ofMinutes(1));
    DuplicateAddressCheck addresses =
        new DuplicateAddressCheck(store, Duration.ofMillis(20), TimeSource.system());
    assertThatCode(() -> addresses.requireUnique("b/2", "b.bank:9876")).doesNotThrowAnyException();
    assertThatThrownBy(() -> addresses.requireUnique("b/2", "a.bank:9876"))
        .isInstanceOf(NodeStartException.class)
        .hasMessageContainingAll("a/1", "b/2", "a.bank:9876");
  }
}
