package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.testkit.Companion;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * The power-cut suite detects an engine that overstates its durability, and passes a correct
 * engine.
 */
class JournalPowerCutIT extends PowerCutContract {

  private static final int CUTS = 10;

  @Override
  protected EngineUnderTest engine() {
    return new JournalEngine(JournalDefect.NONE);
  }

  @Test
  void anEngineThatNeverSyncsIsCaught() throws IOException {
    assertCaught(JournalDefect.NEVER_SYNCS);
  }

  @Test
  void anEngineThatAcknowledgesTooEarlyIsCaught() throws IOException {
    assertCaught(JournalDefect.ACKNOWLEDGES_BEFORE_WRITING);
  }

  private void assertCaught(JournalDefect defect) throws IOException {
    PowerCutRunner.Run run =
        new PowerCutRunner.Run("Journal", scratch, Seeds.seed("JournalPowerCutIT " + defect));
    try (PowerCutRunner cuts =
        new PowerCutRunner(
            new JournalEngine(defect), Companion.NONE, Durability.DURABLE, Map.of(), run)) {
      assertThatThrownBy(() -> cuts.surviveAll(CUTS))
          .as("%s, in %s cuts", defect, CUTS)
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining("seed");
    }
  }
}
