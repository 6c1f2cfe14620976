package io.escrowmq.server;

import io.escrowmq.node.ClusterServer;
import io.escrowmq.node.RunningServer;
import io.escrowmq.node.backup.BackupManager;
import io.escrowmq.node.backup.BackupState;
import io.escrowmq.server.settings.EscrowSettings;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import org.springframework.context.SmartLifecycle;
import org.springframework.stereotype.Component;

/**
 * Manages the backups of this server's store. A running backup is stopped before the store closes.
 */
@Component
public final class StoreBackups implements SmartLifecycle {

  private final NodeLifecycle lifecycle;
  private final BackupManager backupManager;
  private volatile boolean running;

  StoreBackups(NodeLifecycle lifecycle, EscrowSettings settings, TimeSource time) {

    this.lifecycle = lifecycle;
    this.backupManager =
        new BackupManager(settings.backupDirectory(), new StorageContext(time, Disk.real()));
  }

  /**
   * Starts a backup. Returns empty if the servers share a database, which has its own backup tools.
   */
  public Optional<BackupState> begin(Optional<String> to, boolean verify, boolean toArchive) {
    RunningServer server = lifecycle.require();
    return server instanceof ClusterServer && server.snapshots().isEmpty()
        ? Optional.empty()
        : Optional.of(
            toArchive
                ? backupManager.beginToArchive(server, to, verify)
                : backupManager.begin(server, to, verify));
  }

  /** See {@link BackupManager#afterSuccess}. */
  public void afterSuccess(Consumer<Instant> action) {
    backupManager.afterSuccess(action);
  }

  /** Finds a running or existing backup by its id. */
  public Optional<BackupState> find(String id) throws IOException {
    return backupManager.find(id);
  }

  @Override
  public void start() {
    RunningServer server = lifecycle.node().orElse(null);
    if (server != null) {
      backupManager.clean(server);
    }
    running = true;
  }

  @Override
  public void stop() {
    running = false;
    backupManager.close();
  }

  @Override
  public boolean isRunning() {
    return running;
  }
}
