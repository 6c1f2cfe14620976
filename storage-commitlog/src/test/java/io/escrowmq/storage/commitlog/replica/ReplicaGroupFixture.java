package io.escrowmq.storage.commitlog.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.copy.CopyFigures;
import io.escrowmq.spi.storage.copy.CopyListener;
import io.escrowmq.spi.storage.copy.StoreComparison;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.storage.commitlog.CommitLogEngine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A group of replicas in one process. The first member is the initial leader. */
final class ReplicaGroupFixture implements AutoCloseable {

  private final Path directory;
  private final ManualTimeSource time = new ManualTimeSource();
  private final InMemoryRaftLog entries = new InMemoryRaftLog();
  private final List<ReplicaFixture> members = new ArrayList<>();
  private final List<Disk> disks;
  private int leader;

  ReplicaGroupFixture(Path directory, int size) {
    this(directory, new ArrayList<>(Collections.nCopies(size, Disk.real())));
  }

  ReplicaGroupFixture(Path directory, List<Disk> disks) {
    this.directory = directory;
    this.disks = disks;
    for (int i = 0; i < disks.size(); i++) {
      members.add(open(i));
    }
    member(0).lead();
  }

  ManualTimeSource time() {
    return time;
  }

  /** Returns a context with the members' shared clock and the given disk. */
  StorageContext context() {
    return new StorageContext(time, Disk.real());
  }

  InMemoryRaftLog entries() {
    return entries;
  }

  ReplicaFixture member(int number) {
    return members.get(number);
  }

  ReplicaFixture leader() {
    return member(leader);
  }

  /** Returns the leader's store, as a broker uses it. */
  Storage storage() {
    return leader().store().storage();
  }

  /** Makes another member the leader. The previous leader learns of the change only afterwards. */
  void elect(int number) {
    int before = leader;
    leader = number;
    member(number).lead();
    if (before != number) {
      member(before).follow();
    }
  }

  /** Closes a member and opens it again, as a follower. */
  void restart(int number) {
    member(number).close();
    reopen(number);
  }

  /** Opens a member that was closed. */
  void reopen(int number) {
    members.set(number, open(number));
    member(number).catchUp();
  }

  Path directory(int number) {
    return directory.resolve("member-" + number);
  }

  /** Waits until all members have caught up, and asserts that their stores are equal. */
  CopyFigures compare() {
    members.forEach(ReplicaFixture::catchUp);
    CopyFigures figures = new CopyFigures(0, 0, 0, 0, 0, 0);
    for (ReplicaFixture member : members) {
      figures = compare(member(0).store(), member.store());
    }
    for (int i = 1; i < members.size(); i++) {
      SegmentFiles.compare(directory(0), directory(i), member(0).store().end());
    }
    return figures;
  }

  /** Asserts that the stores of two members are equal. */
  static CopyFigures compare(ReplicaStore one, ReplicaStore other) {
    assertThat(other.end()).isEqualTo(one.end());
    return new StoreComparison(one.reads(), other.reads(), CopyListener.NONE).run();
  }

  @Override
  public void close() {
    members.forEach(ReplicaFixture::close);
  }

  private ReplicaFixture open(int number) {
    Map<String, String> options = new HashMap<>(new CommitLogEngine().options(directory));
    // Give each member different segment sizes.
    options.put("segment-bytes", Long.toString((number + 1) * CommitLogEngine.SEGMENT_BYTES));
    options.put("retention-interval-ms", "0");
    StorageSettings settings =
        StorageSettings.defaults(directory(number))
            .withOptions(options)
            .withRetention(new RetentionPolicy(Duration.ofHours(1), Long.MAX_VALUE));
    return new ReplicaFixture(
        settings,
        new StorageContext(time, disks.get(number)),
        entries,
        proposer ->
            members.stream().filter(member -> member != proposer).forEach(ReplicaFixture::hear));
  }
}
