package io.escrowmq.storage.raft.library;

import com.alipay.sofa.jraft.conf.ConfigurationManager;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.codec.LogEntryEncoder;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.LogStorage;
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import io.escrowmq.storage.raft.entries.EntryLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts the Raft log of an earlier release, stored in JRaft's RocksDB, into an {@link
 * EntryLogStorage} when it is opened.
 */
final class LegacyLogMigration {

  private static final Logger log = LoggerFactory.getLogger(LegacyLogMigration.class);

  /** The folder of the old log, next to the folder of the new log. */
  static final String FOLDER = "log";

  private static final String DONE = "log.copied";

  private LegacyLogMigration() {}

  /**
   * Copies the old log, if it exists, to the directory and deletes it. Safe to interrupt at any
   * point.
   */
  static void replace(Path directory, LogStorageOptions options) throws IOException {
    Path former = directory.resolveSibling(FOLDER);
    Path done = directory.resolveSibling(DONE);
    if (Files.exists(former)) {
      FolderTree.delete(directory);
      copy(former, directory, options);
      FolderTree.delete(done);
      FolderTree.rename(former, done);
    }
    FolderTree.delete(done);
  }

  private static void copy(Path former, Path directory, LogStorageOptions options)
      throws IOException {
    RaftOptions reading = new RaftOptions();
    reading.setOpenStatistics(false);
    LogStorageOptions own = new LogStorageOptions();
    own.setGroupId(options.getGroupId());
    own.setConfigurationManager(new ConfigurationManager());
    own.setLogEntryCodecFactory(options.getLogEntryCodecFactory());
    LogEntryEncoder encoder = options.getLogEntryCodecFactory().encoder();
    LogStorage from = new RocksDBLogStorage(former.toString(), reading);
    if (!from.init(own)) {
      throw new IOException("the Raft log in " + former + " cannot be read");
    }
    try (EntryLog to = EntryLogStorage.open(directory)) {
      long first = from.getFirstLogIndex();
      long last = from.getLastLogIndex();
      to.restart(first);
      for (long index = first; index <= last; index++) {
        LogEntry entry = from.getEntry(index);
        if (entry == null) {
          throw new IOException("the Raft log in " + former + " lacks entry " + index);
        }
        to.append(List.of(EntryLogStorage.encoded(entry, encoder)));
      }
      log.info(
          "{} has converted its log of {} entries to the new file format",
          own.getGroupId(),
          last - first + 1);
    } finally {
      from.shutdown();
    }
  }
}
