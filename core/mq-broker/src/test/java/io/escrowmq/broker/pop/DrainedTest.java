package io.escrowmq.broker.pop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** When a queue need not be asked. */
final class DrainedTest {

  private static final long NOW = 1_000;

  private final InFlight flight = new InFlight(7);

  @Test
  void holdsUntilAMessageComes() {
    Drained drained = Drained.of(flight, NOW);
    assertThat(drained.holds(7, NOW)).isTrue();
    assertThat(drained.holds(8, NOW)).isFalse();
  }

  @Test
  void holdsUntilAMessageComesBack() {
    flight.lease(lease(NOW + 50));
    Drained drained = Drained.of(flight, NOW);
    assertThat(drained.holds(7, NOW + 49)).isTrue();
    assertThat(drained.holds(7, NOW + 50)).isFalse();
  }

  @Test
  void doesNotHoldWhileAMessageIsBackOrNothingIsKnown() {
    flight.lease(lease(NOW));
    assertThat(Drained.of(flight, NOW)).isEqualTo(Drained.NOT);
    assertThat(Drained.of(null, NOW)).isEqualTo(Drained.NOT);
    assertThat(Drained.NOT.holds(0, 0)).isFalse();
  }

  private static Lease lease(long endsAtMs) {
    return new Lease(new LeaseId(1, 1), endsAtMs, endsAtMs, "", new TreeMap<>(Map.of(6L, 0)));
  }
}
