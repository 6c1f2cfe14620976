package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageOption;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.storage.commitlog.CommitLogStorageProvider;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A replicated store with one member as an engine, for the contract kit. */
public final class OneMemberProvider implements StorageProvider {

  /**
   * The committed entries by directory. They outlive a closed store, as they would on other
   * members.
   */
  private static final Map<Path, InMemoryRaftLog> AGREED = new ConcurrentHashMap<>();

  private final CommitLogStorageProvider commitLog = new CommitLogStorageProvider();

  @Override
  public String id() {
    return "one-member";
  }

  @Override
  public List<StorageOption> options() {
    return commitLog.options();
  }

  @Override
  public void check(StorageSettings settings) {
    commitLog.check(settings);
  }

  @Override
  public boolean exists(StorageSettings settings) {
    return commitLog.exists(settings);
  }

  @Override
  public Storage open(StorageSettings settings, StorageContext context) {
    InMemoryRaftLog entries =
        AGREED.computeIfAbsent(
            settings.directory().toAbsolutePath(), directory -> new InMemoryRaftLog());
    ReplicaFixture member = new ReplicaFixture(settings, context, entries, proposer -> {});
    boolean open = false;
    try {
      member.run(() -> takeOver(member.store(), entries));
      member.lead();
      open = true;
      return new OneMemberStorage(member);
    } finally {
      if (!open) {
        member.close();
      }
    }
  }

  /**
   * Continues from the store's files alone. After a kill, or in a copied directory, the entries
   * since the last checkpoint are not available in this process.
   */
  private static void takeOver(ReplicaStore store, InMemoryRaftLog entries) {
    ReplicaCheckpoint last = store.lastCheckpoint();
    List<InMemoryRaftLog.Entry> since = entries.after(last.entry().index());
    boolean known =
        !since.isEmpty()
            && since.getFirst().piece().from() == last.end()
            && since.getLast().piece().to() >= store.end();
    if (!known) {
      entries.dropUpTo(Long.MAX_VALUE);
      entries.beginAfter(last.entry());
      store.loaded(new ReplicaCheckpoint(last.storeId(), last.entry(), store.end(), last.first()));
    }
  }
}
