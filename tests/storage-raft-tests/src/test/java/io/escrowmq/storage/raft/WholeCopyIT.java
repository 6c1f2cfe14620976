package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.copy.CopyFailure;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A member is further behind than the others' logs reach. It gets a full copy of their files while
 * writes continue, and then works like any other member.
 */
final class WholeCopyIT {

  private static final int MEMBERS = 3;
  private static final int MANY = 80; // Several times the retention's size limit.

  @TempDir private Path folder;

  private TestGroup start() {
    TestGroup group =
        new TestGroup(
            folder,
            FreePorts.find(MEMBERS),
            new GroupSettings.Timing(Duration.ofSeconds(2), 1 << 19, Duration.ofSeconds(5)),
            settings ->
                SmallStores.of(settings)
                    .withRetention(
                        new RetentionPolicy(
                            Duration.ofDays(36_500), 2 * SmallStores.SEGMENT_BYTES)));
    group.startAll();
    return group;
  }

  @Test
  @Tag("campaign")
  void whoLacksTheBeginningOfTheLogGetsAllFiles() throws IOException {
    try (TestGroup group = start()) {
      Traffic.write(group, 0);
      group.awaitEqual();
      int late = group.awaitLeader();
      long end = group.store(late).end();
      group.stop(late);
      forgetTheBeginning(group, late);
      hasNoRoomAtFirst(group, late);
      comesBack(group, late);
      assertThat(group.store(late).first()).isGreaterThan(end);

      int damaged = (late + 1) % MEMBERS;
      group.stop(damaged);
      damageTheLog(group, damaged);
      comesBack(group, damaged);
      assertThat(group.folderOf(damaged).resolve("store.damaged")).isDirectory();

      int empty = (late + 2) % MEMBERS;
      group.stop(empty);
      group.loseDisk(empty);
      comesBack(group, empty);
    }
  }

  /** Writes until all running members have deleted the start of the log, and its Raft entries. */
  private static void forgetTheBeginning(TestGroup group, int away) {
    for (int i = 1; i < MANY; i++) {
      Traffic.write(group, i);
    }
    group.store(group.awaitLeader()).storage().maintenance().retain();
    for (int member = 0; member < MEMBERS; member++) {
      if (member != away) {
        int each = member;
        boolean _ =
            group.await(
                "member " + member + " to have forgotten the beginning",
                () -> {
                  group.store(each).storage().maintenance().retain();
                  return group.store(each).first() > 0 ? true : null;
                });
      }
    }
  }

  private static void hasNoRoomAtFirst(TestGroup group, int member) {
    FaultyDisk disk = new FaultyDisk(1);
    disk.report(10_000, 1_000_000);
    group.start(member, new StorageContext(TimeSource.system(), disk));
    Exception failure = group.await("a failure", () -> group.group(member).failure().orElse(null));
    assertThat(failure).hasMessageContaining("bytes, but the free disk space is only");
    group.stop(member);
  }

  private static void damageTheLog(TestGroup group, int member) throws IOException {
    try (Stream<Path> files = Files.list(group.folderOf(member).resolve("store/log"))) {
      Path first = files.filter(Files::isRegularFile).min(Comparator.naturalOrder()).orElseThrow();
      try (FileChannel file = FileChannel.open(first, StandardOpenOption.WRITE)) {
        assertThat(file.write(ByteBuffer.allocate(100), 0)).isEqualTo(100);
      }
    }
  }

  /**
   * Restarts the member under load. It must then be able to lead, and all members must have the
   * same data.
   */
  private static void comesBack(TestGroup group, int member) {
    try (Traffic _ = new Traffic(group)) {
      group.start(member);
      long end = group.store(group.awaitLeader()).end();
      boolean _ =
          group.await(
              "the member to have what the others have",
              () -> group.group(member).isVoter() && group.store(member).end() > end ? true : null);
    }
    group.lead(member);
    Traffic.write(group, 0);
    group.awaitEqual();
    // A member's log is written shortly before its messages become readable.
    Awaitility.await()
        .atMost(TestGroup.AWAIT_TIMEOUT)
        .ignoreExceptionsInstanceOf(CopyFailure.class)
        .untilAsserted(() ->
            ReplicaComparison.check(IntStream.range(0, MEMBERS).mapToObj(group::store).toList()));
  }
}
