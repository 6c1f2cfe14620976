package io.escrowmq.storage.raft.library;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.RaftMetaStorageOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.RaftMetaStorage;
import com.alipay.sofa.jraft.storage.impl.LocalRaftMetaStorage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.SyncRecorder;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member never votes twice in an epoch, also after a restart. */
final class VoteFileTest {

  static {
    boolean _ = JvmSignalGuard.preserveHandler(); // ThreadSignalTest may run later in this JVM
  }

  private static final PeerId FIRST = PeerId.parsePeer("a.bank:9870");
  private static final PeerId SECOND = PeerId.parsePeer("b.bank:9870");

  @TempDir private Path folder;

  private final FaultyDisk disk = new FaultyDisk(1);

  @Test
  void aVoteIsThereAfterARestart() {
    RaftMetaStorage votes =
        open(new VoteFile(disk, folder, new SyncLatencyTracker(TimeSource.system())));
    assertThat(votes.getTerm()).isZero();
    assertThat(votes.getVotedFor().isEmpty()).isTrue();
    assertThat(votes.setTermAndVotedFor(7, FIRST)).isTrue();
    assertVote(reopen(votes), 7, FIRST);
  }

  @Test
  void theVoteBeforeCountsIfTheLastOneWasInterrupted() throws IOException {
    RaftMetaStorage votes =
        open(new VoteFile(disk, folder, new SyncLatencyTracker(TimeSource.system())));
    assertThat(votes.setTermAndVotedFor(7, FIRST)).isTrue(); // stored in the second slot
    assertThat(votes.setTermAndVotedFor(8, SECOND)).isTrue(); // stored in the first slot
    try (RandomAccessFile file = new RandomAccessFile(folder.resolve("votes").toFile(), "rw")) {
      file.seek(20);
      file.write(77);
    }
    assertVote(reopen(votes), 7, FIRST);
  }

  @Test
  void whatAnEarlierVersionHadIsTakenOver() {
    RaftMetaStorage former = open(new LocalRaftMetaStorage(folder.toString(), new RaftOptions()));
    assertThat(former.setTermAndVotedFor(41, SECOND)).isTrue();
    RaftMetaStorage votes = reopen(former);
    assertVote(votes, 41, SECOND);
    assertVote(reopen(votes), 41, SECOND);
  }

  @Test
  void aVoteSurvivesAPowerCut() throws IOException {
    RaftMetaStorage votes =
        open(new VoteFile(disk, folder, new SyncLatencyTracker(TimeSource.system())));
    assertThat(votes.setTermAndVotedFor(7, FIRST)).isTrue();

    disk.cutPower();
    disk.restorePowerWithoutUnsyncedData();

    assertVote(reopen(votes), 7, FIRST);
  }

  /** JRaft grants a repeated request for the vote that it has read, without another write. */
  @Test
  void aVoteThatWasReadAfterAFailedSyncSurvivesAPowerCut() throws IOException {
    RaftMetaStorage votes =
        open(new VoteFile(disk, folder, new SyncLatencyTracker(TimeSource.system())));
    disk.fail(FaultyDisk.Call.FORCE, 1, FaultyDisk.Repeat.ONCE);
    assertThat(votes.setTermAndVotedFor(7, FIRST)).isFalse();
    votes = reopen(votes);
    assertVote(votes, 7, FIRST);

    disk.cutPower();
    disk.restorePowerWithoutUnsyncedData();

    assertVote(reopen(votes), 7, FIRST);
  }

  @Test
  void aNewFolderIsSyncedInItsParent() throws IOException {
    try (SyncRecorder syncs = new SyncRecorder(folder)) {
      open(new VoteFile(disk, folder.resolve("meta"), new SyncLatencyTracker(TimeSource.system())))
          .shutdown();

      assertThat(syncs.take()).contains("");
    }
  }

  private RaftMetaStorage reopen(RaftMetaStorage before) {
    before.shutdown();
    return open(new VoteFile(disk, folder, new SyncLatencyTracker(TimeSource.system())));
  }

  private static RaftMetaStorage open(RaftMetaStorage votes) {
    RaftMetaStorageOptions options = new RaftMetaStorageOptions();
    options.setNode(new NodeImpl("test", FIRST));
    assertThat(votes.init(options)).isTrue();
    return votes;
  }

  private static void assertVote(RaftMetaStorage votes, long epoch, PeerId member) {
    assertThat(votes.getTerm()).isEqualTo(epoch);
    assertThat(votes.getVotedFor()).isEqualTo(member);
  }
}
