package io.escrowmq.spi.protocol.testkit;

import java.util.List;
import org.junit.jupiter.api.Nested;

/**
 * Runs every suite of the kit. Extend this class and specify the protocols. A suite that is added
 * here immediately applies to all protocols.
 */
public abstract class WholeContract {

  /**
   * Returns the protocols that must pass, individually and in combination. Must return equal
   * protocols on every call.
   */
  protected abstract List<ProtocolUnderTest> protocols();

  /** Returns the factory that starts the servers under test; by default {@link KitNodes}. */
  protected ServerUnderTest.Source servers() {
    return new KitNodes();
  }

  @Nested
  class Kinds extends KindsContract {}

  @Nested
  class Life extends LifeContract {}

  @Nested
  class Limits extends LimitsContract {}

  @Nested
  class Order extends OrderContract {}

  @Nested
  class Peers extends PeersContract {}

  @Nested
  class Rights extends RightsContract {}

  @Nested
  class Transactions extends TransactionsContract {}
}
