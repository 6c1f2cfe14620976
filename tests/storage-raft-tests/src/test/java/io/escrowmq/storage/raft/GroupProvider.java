package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.storage.commitlog.replica.EntryId;
import io.escrowmq.storage.commitlog.replica.ReplicaCheckpoint;
import io.escrowmq.storage.commitlog.replica.ReplicaStore;
import io.escrowmq.storage.raft.library.AtomicFileWriter;
import io.escrowmq.storage.raft.library.FolderTree;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs all members of a Raft group in one process, as an engine for the contract kit. The engine's
 * store is the leader's.
 */
abstract class GroupProvider implements StorageProvider {

  /**
   * A long election timeout, because the suites need the same leader throughout, even on a machine
   * that stalls.
   */
  private static final Duration ELECTION = Duration.ofSeconds(5);

  private final int members;
  private final Duration election;

  GroupProvider(int members) {
    this(members, ELECTION);
  }

  /** Creates a provider whose members have this election timeout. */
  GroupProvider(int members, Duration election) {
    this.members = members;
    this.election = election;
  }

  @Override
  public String id() {
    return "raft-" + members;
  }

  @Override
  public Storage open(StorageSettings settings, StorageContext context) {
    try {
      Path directory = settings.directory();
      Files.createDirectories(directory);
      List<Endpoint> addresses = addresses(directory.resolve("members"));
      TestGroup group =
          new TestGroup(
              directory,
              addresses,
              new GroupSettings.Timing(election, 1 << 20, Duration.ofSeconds(5)),
              own ->
                  new StorageSettings(
                      own.directory(),
                      settings.durability(),
                      settings.decisionRetention(),
                      settings.retention(),
                      settings.options()));
      if (Files.isDirectory(directory.resolve("log"))) {
        adopt(group, directory, context);
      }
      boolean open = false;
      try {
        for (int member = 0; member < members; member++) {
          group.start(member, StoreOnlyDisk.of(context.time(), context.disk()));
        }
        GroupStorage storage = new GroupStorage(group);
        verify(group);
        open = true;
        return storage;
      } finally {
        if (!open) {
          group.close();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Checks a group that has just elected its leader; by default does nothing. */
  void verify(TestGroup group) {}

  /**
   * Restores a backup: the first member starts from its files, and the others copy from that
   * member.
   */
  private void adopt(TestGroup group, Path directory, StorageContext context) throws IOException {
    List<Path> files;
    try (Stream<Path> all = Files.list(directory)) {
      files = all.filter(file -> !file.endsWith("members")).toList();
    }
    StorageSettings settings = group.settings(0).store();
    for (Path file : files) {
      copy(file, settings.directory().resolve(file.getFileName()));
    }
    try (ReplicaStore store = ReplicaStore.open(settings, context)) {
      ReplicaCheckpoint last = store.lastCheckpoint();
      store.loaded(new ReplicaCheckpoint(last.storeId(), EntryId.NONE, store.end(), last.first()));
      var _ = store.checkpoint();
    }
    for (Path file : files) {
      FolderTree.delete(file);
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Path target = to.resolve(from.relativize(path));
        if (Files.isDirectory(path)) {
          Files.createDirectories(target);
        } else {
          Files.createDirectories(target.getParent());
          Files.copy(path, target);
        }
      }
    }
  }

  /** Members keep their addresses. */
  private List<Endpoint> addresses(Path file) throws IOException {
    if (!Files.exists(file)) {
      AtomicFileWriter.write(
          file,
          FreePorts.find(members).stream()
              .map(Endpoint::toString)
              .collect(Collectors.joining("\n")));
    }
    return Files.readAllLines(file).stream()
        .map(line -> line.split(":", 2))
        .map(parts -> new Endpoint(parts[0], Integer.parseInt(parts[1])))
        .toList();
  }
}
