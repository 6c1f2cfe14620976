package io.escrowmq.migration;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.node.OfflineStore;
import io.escrowmq.node.StorageCopy.StoreLocation;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueListing;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.copy.CopyMark;
import io.escrowmq.spi.storage.copy.StoreCopy;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/** The store of the new server, while no server has it open. Blocking and not thread-safe. */
record TargetStore(Storage storage, StoreLocation location) implements AutoCloseable {

  private static final int PAGE = 256;

  private static final Set<String> OWN_TABLES =
      Set.of(QueueProgress.TABLE, TargetState.TABLE, CopyMark.TABLE);

  /** Opens the store, creating any missing parts. */
  static TargetStore open(StoreLocation storeLocation, StorageContext context) {
    return new TargetStore(OfflineStore.open(storeLocation, context), storeLocation);
  }

  /** Returns the state of earlier runs; empty if no run has used the store. */
  Optional<TargetState> state() {
    return storage.tables().get(TargetState.TABLE, TargetState.KEY).map(TargetState::of);
  }

  /** Returns the progress of each queue, by target queue. */
  Map<QueueId, QueueProgress> progress() {
    Map<QueueId, QueueProgress> all = new HashMap<>();
    rows(
        QueueProgress.TABLE,
        row -> {
          QueueProgress progress = QueueProgress.of(row);
          all.put(progress.target(), progress);
        });
    return all;
  }

  /**
   * Checks that this run may write to the store: the store must be empty, or contain only data from
   * earlier runs from the same cluster.
   */
  void check(String source) {
    Optional<String> unfinished = CopyMark.of(storage);
    Optional<TargetState> state = state();
    if (state.isEmpty()) {
      if (unfinished.isPresent() || !StoreCopy.isEmpty(storage)) {
        throw notUsable(
            unfinished.map(it -> "holds a part of " + it).orElse("is not empty"),
            "Migrate into a new directory, or an empty schema of the database.");
      }
    } else {
      if (!state.get().source().equals(source)) {
        throw notUsable(
            "was filled from the cluster " + state.get().source() + ", and this one is " + source,
            "Specify the same cluster, or migrate into a new store.");
      }
      checkUntouched(state.get(), unfinished.isPresent());
    }
    StorageHealth health = storage.maintenance().health();
    if (!health.writable()) {
      throw notUsable("is " + health.state() + ": " + health.reason(), health.remedy());
    }
  }

  private void checkUntouched(TargetState state, boolean unfinished) {
    Map<QueueId, QueueProgress> progress = progress();
    boolean same = storage.escrow().counts().isEmpty() && sameEnds(progress);
    // A changed digest of the rows shows that a server has used the store. After an unfinished run
    // the digest is outdated and is not compared; no server can have opened the store then.
    if (!same || !unfinished && !fingerprint().equals(state.fingerprint())) {
      throw notUsable(
          "was used by a server since it was migrated: the server's changes would be mixed"
              + " with this run's data",
          "Leave this store to its server and move the rest by consuming it from the old cluster"
              + " (docs/operating/migration.md, 'Side by side'), or migrate into a new store.");
    }
  }

  private boolean sameEnds(Map<QueueId, QueueProgress> progress) {
    return QueueListing.all(storage.log())
        .allMatch(queue -> {
          QueueProgress known = progress.get(queue);
          return known != null
              && storage.log().bounds(queue).equals(new QueueBounds(known.first(), known.next()));
        });
  }

  /** Blocks servers from opening the store until {@link #release}, and records the source. */
  void reserve(String source, String nameServers) {
    CopyMark.set(
        storage,
        "the RocketMQ cluster " + source + " (./mq migrate --from " + nameServers + ")",
        "Run the same './mq migrate' again; it goes on where it was. Only to give it up, delete"
            + " what is in the store (the files of that directory; for jdbc the mq_ tables of its"
            + " schema).");
    if (state().isEmpty()) {
      write(List.of(TargetState.begin(source).put()));
    }
  }

  /**
   * Ends the run: records a digest of the store's rows, and removes the marker that keeps servers
   * from opening the store.
   */
  void release() {
    TargetState state = state().orElseThrow();
    write(List.of(state.ended(fingerprint()).put()));
    CopyMark.clear(storage);
  }

  /** Digest of all rows that a server reads and writes. */
  private Bytes fingerprint() {
    MessageDigest digest = HashFunctions.newSha256();
    for (String table : storage.tables().names()) {
      if (!OWN_TABLES.contains(table)) {
        update(digest, Bytes.utf8(table));
        rows(
            table,
            row -> {
              update(digest, row.key());
              update(digest, row.value());
            });
      }
    }
    return Bytes.wrap(digest.digest());
  }

  private static void update(MessageDigest digest, Bytes bytes) {
    digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.size()).flip());
    digest.update(bytes.toArray());
  }

  private void rows(String table, Consumer<TableRow> each) {
    Optional<Bytes> after = Optional.empty();
    List<TableRow> page;
    do {
      page = storage.tables().scan(table, Bytes.EMPTY, after, PAGE);
      page.forEach(each);
      after = page.isEmpty() ? after : Optional.of(page.getLast().key());
    } while (page.size() == PAGE);
  }

  /** Writes a batch and waits for it. */
  void write(List<? extends Mutation> mutations) {
    await(send(mutations));
  }

  /**
   * Writes a batch asynchronously. The caller must await the result before sending the next batch,
   * so that no later batch is stored after a failed one.
   */
  CompletableFuture<WriteReceipt> send(List<? extends Mutation> mutations) {
    return storage
        .write(new WriteBatch(List.copyOf(mutations), Optional.of(Durability.WRITTEN)))
        .toCompletableFuture();
  }

  WriteReceipt await(CompletableFuture<WriteReceipt> batch) {
    try {
      return batch.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof StorageException cause) {
        throw new CliException(
            ExitCode.FAILED,
            location.name() + ": " + cause.getMessage(),
            cause.remedy() + " Then run again; the migration resumes where it stopped.",
            cause);
      }
      throw e;
    }
  }

  /**
   * Makes everything written so far durable, and checkpoints the store so that the next open needs
   * no long recovery.
   */
  void checkpoint() {
    storage.maintenance().checkpoint();
  }

  private CliException notUsable(String what, String remedy) {
    return new CliException(ExitCode.CONFLICT, location.name() + " " + what, remedy);
  }

  @Override
  public void close() {
    storage.close();
  }
}
