package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.PowerCutContract;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** All members lose their power while their writes change between direct I/O and the page cache. */
class TrioLargeEntriesPowerCutIT extends PowerCutContract {

  @Override
  protected EngineUnderTest engine() {
    Map<String, String> options = new HashMap<>(SmallStores.OPTIONS);
    options.put("segment-bytes", Integer.toString(4 << 20));
    options.put("ring-bytes", Integer.toString(32 << 20));
    return new GroupEngine(new ComparingProvider(), options);
  }

  @Override
  protected boolean writesLargeMessages() {
    return true;
  }

  /**
   * Compares the followers' logs after each cut, because the kit reads only from the leader. The
   * child JVM finds {@link TrioProvider} under the same id.
   */
  private static final class ComparingProvider extends GroupProvider {
    ComparingProvider() {
      super(3, Duration.ofSeconds(2));
    }

    @Override
    void verify(TestGroup group) {
      group.awaitIdentical();
    }
  }
}
