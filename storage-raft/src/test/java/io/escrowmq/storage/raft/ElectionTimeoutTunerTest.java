package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.option.NodeOptions;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.library.JvmSignalGuard;
import io.escrowmq.storage.raft.library.LeaderStickyNode;
import io.escrowmq.storage.raft.library.SyncLatencyTracker;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class ElectionTimeoutTunerTest {

  static {
    boolean _ = JvmSignalGuard.preserveHandler(); // ThreadSignalTest may run later in this JVM
  }

  private static final int TIMEOUT_MS = 1_000;
  private static final PeerId SELF = new PeerId("127.0.0.1", 1);

  private final NodeOptions options = new NodeOptions();
  private final List<Integer> timeouts = new ArrayList<>();
  private final Led node = new Led(options, timeouts);
  private final ElectionTimeoutTuner pace;

  ElectionTimeoutTunerTest() {
    options.setElectionTimeoutMs(TIMEOUT_MS);
    TimeSource clock = TimeSource.system();
    pace = new ElectionTimeoutTuner(node, options, new SyncLatencyTracker(clock));
  }

  @Test
  void oneLongPauseOfThisProcessChangesNothing() {
    look(0, 0, 8_000, 0, 10);

    assertThat(timeouts).isEmpty();
  }

  @Test
  void aMachineThatIsLateAgainAndAgainGetsMoreTime() {
    look(0, 250, 300, 0);

    assertThat(timeouts).hasSize(1).allMatch(it -> it > 1_900 && it <= 2_000);
  }

  @Test
  void withoutALeaderTheWaitForAnElectionIsNotBegunAgainAndAgain() {
    look(400, 400);
    timeouts.clear();
    node.leader = null;
    look(400, 0, 500, 300, 900, 0);

    assertThat(timeouts).containsExactly(TIMEOUT_MS);
  }

  private void look(long... latesMs) {
    for (long lateMs : latesMs) {
      pace.adapt(lateMs, true);
    }
  }

  private static final class Led extends LeaderStickyNode {
    private final NodeOptions options;
    private final List<Integer> timeouts;
    private @Nullable PeerId leader = SELF;

    Led(NodeOptions options, List<Integer> timeouts) {
      super("shard-0", SELF, TimeSource.system());
      this.options = options;
      this.timeouts = timeouts;
    }

    @Override
    public NodeOptions getOptions() {
      return options;
    }

    @Override
    public @Nullable PeerId getLeaderId() {
      return leader;
    }

    @Override
    public void resetElectionTimeoutMs(int timeoutMs) {
      options.setElectionTimeoutMs(timeoutMs);
      timeouts.add(timeoutMs);
    }
  }
}
