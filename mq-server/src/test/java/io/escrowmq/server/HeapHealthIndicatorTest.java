package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;

final class HeapHealthIndicatorTest {

  @Test
  void whatACollectionLeavesDecides() throws Exception {
    try (HeapHealthIndicator generous = new HeapHealthIndicator(100)) {
      System.gc();
      assertThat(generous.health()).isEqualTo(Health.up().build());
    }
    try (HeapHealthIndicator strict = new HeapHealthIndicator(0)) {
      System.gc();
      assertThat(strict.health().getStatus()).isEqualTo(Status.DOWN);
      assertThat(strict.health().getDetails().get("reason")).asString().contains("short of memory");
      assertThat(strict.health().getDetails().get("remedy")).asString().contains("-Xmx");
    }
  }
}
