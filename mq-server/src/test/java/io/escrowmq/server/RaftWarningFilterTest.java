package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.core.spi.FilterReply;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RaftWarningFilterTest {

  private final ManualTimeSource clock = new ManualTimeSource();
  private final RaftWarningFilter warnings = new RaftWarningFilter(clock);
  private final LoggerContext logging = new LoggerContext();

  private FilterReply reply(String logger, Level level, String format) {
    return warnings.decide(null, logging.getLogger(logger), level, format, null, null);
  }

  @Test
  void eachKindOfWarningComesOnceInAWhile() {
    String library = "com.alipay.sofa.jraft.core.NodeImpl";
    String kind = "Node {} steps down when alive nodes don't satisfy quorum";
    assertThat(reply(library, Level.WARN, kind)).isEqualTo(FilterReply.NEUTRAL);
    assertThat(reply(library, Level.WARN, kind)).isEqualTo(FilterReply.DENY);
    assertThat(reply(library, Level.ERROR, "Fail to join on copier"))
        .isEqualTo(FilterReply.NEUTRAL);

    clock.advance(Duration.ofMinutes(11));
    assertThat(reply(library, Level.WARN, kind)).isEqualTo(FilterReply.NEUTRAL);
  }

  @Test
  void membersThatAreAwayAreNotTheLibrarysNews() {
    assertThat(
            reply(
                "com.alipay.sofa.jraft.core.Replicator",
                Level.WARN,
                "Fail to issue RPC to {}, consecutiveErrorTimes={}, error={}, groupId={}"))
        .isEqualTo(FilterReply.DENY);
  }

  /** The formats are those of JRaft 1.4.1. */
  @Test
  void aStartWithItsElectionsIsQuiet() {
    assertThat(
            List.of(
                "JRaft SET {} to be false for replicator pipeline optimistic.",
                "Node {} received invalid PreVoteResponse from {}, term={}, currTerm={}.",
                "Node {} received invalid RequestVoteResponse from {}, state not in STATE_CANDIDATE but {}.",
                "Node {} ignore stale AppendEntriesRequest from {}, term={}, currTerm={}.",
                "ThreadId: {} already destroyed, ignore error code: {}"))
        .map(format -> reply("com.alipay.sofa.jraft.core.NodeImpl", Level.WARN, format))
        .containsOnly(FilterReply.DENY);
  }

  @Test
  void whatOthersSayIsNotItsBusiness() {
    for (int i = 0; i < 2; i++) {
      assertThat(reply("io.escrowmq.node.Some", Level.WARN, "again"))
          .isEqualTo(FilterReply.NEUTRAL);
    }
  }
}
