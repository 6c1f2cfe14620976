package io.escrowmq.storage.raft.library;

import com.alipay.sofa.jraft.Lifecycle;
import com.alipay.sofa.jraft.core.DefaultJRaftServiceFactory;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.LogStorage;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import io.escrowmq.spi.storage.Disk;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Gives JRaft its default components, except for the log and vote storage, which are replaced by
 * faster ones because every commit and election waits for their syncs.
 */
public final class MemberServiceFactory extends DefaultJRaftServiceFactory {

  private final Disk logDisk;
  private final Disk voteDisk;
  private final SyncLatencyTracker syncs;
  private final Queue<Lifecycle<?>> files = new ConcurrentLinkedQueue<>();

  public MemberServiceFactory(Disk logDisk, Disk voteDisk, SyncLatencyTracker syncs) {
    this.logDisk = logDisk;
    this.voteDisk = voteDisk;
    this.syncs = syncs;
  }

  @Override
  public LogStorage createLogStorage(String directory, RaftOptions options) {
    return keep(new EntryLogStorage(logDisk, Path.of(directory), syncs));
  }

  @Override
  public RaftMetaStorage createRaftMetaStorage(String directory, RaftOptions options) {
    return keep(new VoteFile(voteDisk, Path.of(directory), syncs));
  }

  private <T extends Lifecycle<?>> T keep(T part) {
    files.add(part);
    return part;
  }

  /**
   * Closes the log and vote files of a node whose shutdown hangs, so that the node can no longer
   * write.
   */
  public void closeFiles() {
    files.forEach(Lifecycle::shutdown);
  }
}
