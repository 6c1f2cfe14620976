package io.escrowmq.storage.raft;

import com.alipay.sofa.jraft.conf.ConfigurationManager;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.codec.v2.LogEntryV2CodecFactory;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import com.alipay.sofa.jraft.storage.LogStorage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.commitlog.replica.LogChunk;
import io.escrowmq.storage.raft.format.LogChunkCodec;
import io.escrowmq.storage.raft.library.EntryLogStorage;
import io.escrowmq.storage.raft.library.SyncLatencyTracker;
import io.escrowmq.storage.raft.members.MemberList;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Reads the Raft log of a stopped member, which contains all entries that the member has synced,
 * committed or not.
 */
record ReceivedLog(Path directory) {

  /**
   * Whether the newest valid chunk in the Raft log extends beyond {@code end}, the end of the
   * member's commitlog. If so, the member stopped before applying that chunk, which may have been
   * acknowledged.
   */
  boolean goesBeyond(long end) {
    LogStorage log =
        new EntryLogStorage(
            RaftNodeLifecycle.log(directory), new SyncLatencyTracker(TimeSource.system()));
    LogStorageOptions options = new LogStorageOptions();
    options.setGroupId(directory.toString());
    options.setConfigurationManager(new ConfigurationManager());
    options.setLogEntryCodecFactory(LogEntryV2CodecFactory.getInstance());
    if (!log.init(options)) {
      throw StorageException.fatal(
          "the Raft log in " + directory + " cannot be read",
          "Stop the server that has the log open, or use the data of another member.");
    }
    try {
      for (long index = log.getLastLogIndex(); index >= log.getFirstLogIndex(); index--) {
        LogEntry entry = log.getEntry(index);
        if (entry != null && hasChunk(entry)) {
          LogChunk chunk = LogChunkCodec.decode(entry.getData());
          if (chunk.epoch() == entry.getId().getTerm()) {
            return chunk.to() > end;
          }
        }
      }
      return false;
    } finally {
      log.shutdown();
    }
  }

  private static boolean hasChunk(LogEntry entry) {
    ByteBuffer data = entry.getData();
    return data != null && data.hasRemaining() && MemberList.VersionedList.ofEntry(data) == null;
  }
}
