package io.escrowmq.storage.raft.members;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.storage.commitlog.SpaceLimits;
import io.escrowmq.storage.raft.placement.MemberCapacity;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures this member's {@link MemberCapacity}. Cheap and thread-safe. */
public final class CapacityMeter {
  private static final Logger log = LoggerFactory.getLogger(CapacityMeter.class);

  private final String machine;
  private final Path directory;
  private final SpaceLimits limits;
  private final long raftLogBytes;
  private final Disk disk;

  /** Empty until the first measurement. The lookup reads the whole mount table. */
  private volatile String diskName = "";

  /**
   * Creates the meter.
   *
   * @param store the options of the replicas' stores, and a directory on their disk
   * @param raftLogBytes see {@link MemberCapacity#raftLogBytes}
   */
  public CapacityMeter(Endpoint self, StorageSettings store, long raftLogBytes, Disk disk) {
    this.machine = MemberAddresses.isLoopback(self) ? "localhost" : self.getIp();
    this.directory = store.directory();
    this.limits = SpaceLimits.of(store);
    this.raftLogBytes = raftLogBytes;
    this.disk = disk;
  }

  /** Returns the capacity; empty if the directory does not exist yet, or cannot be measured. */
  public Optional<MemberCapacity> measure() {
    try {
      if (diskName.isEmpty()) {
        diskName = machine + " " + Files.getFileStore(directory);
      }
      long totalBytes = disk.totalBytes(directory);
      return Optional.of(
              new MemberCapacity(
                  diskName,
                  totalBytes,
                  Math.max(0, totalBytes - disk.usableBytes(directory)),
                  totalBytes / 100 * Math.min(100, limits.refusePercent()),
                  limits.firstSegmentBytes(),
                  limits.segmentBytes(),
                  raftLogBytes,
                  Runtime.getRuntime().maxMemory()))
          .filter(_ -> totalBytes > 0);
    } catch (IOException e) {
      log.debug("the disk of {} cannot be measured", directory, e);
      return Optional.empty();
    }
  }
}
