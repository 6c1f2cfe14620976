package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three servers, one of whose disks is over its limit. */
final class FullLeaderIT {

  private static final Map<String, String> LIMITS =
      Map.of(
          "disk-expire-percent",
          "90",
          "disk-refuse-segment-percent",
          "94",
          "disk-read-only-percent",
          "95");

  @TempDir private Path folder;

  private final List<Endpoint> addresses = FreePorts.find(3);
  private final Map<Endpoint, FaultyDisk> disks = new LinkedHashMap<>();

  @Test
  void itsShardGoesToAMemberWithRoomAndTheOthersSayWhy() {
    try (TestServers servers = new TestServers(folder, 1)) {
      for (Endpoint address : addresses) {
        FaultyDisk disk = new FaultyDisk(1);
        disk.report(90L << 30, 100L << 30);
        disks.put(address, disk);
        servers.start(address, addresses, LIMITS, new StorageContext(TimeSource.system(), disk));
      }
      servers.write();
      Endpoint full = servers.awaitServing(0);

      disks.get(full).report(3L << 30, 100L << 30);
      Endpoint next =
          servers.await(
              "another member to serve",
              () ->
                  Optional.of(servers.awaitServing(0)).filter(it -> !it.equals(full)).orElse(null));
      servers.write();

      String reason =
          servers.await(
              "the new leader to say that the former one is full",
              () -> servers.server(next).replicas().getFirst().refusals().get(full.toString()));
      assertThat(reason).contains("97 % full", "the limit is 95 %");
    }
  }
}
