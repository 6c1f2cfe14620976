package io.escrowmq.server.rest.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.server.rest.ApiException;
import org.junit.jupiter.api.Test;

/** Large bodies share a bounded memory. */
final class BodyMemoryBudgetTest {

  @Test
  void oneAlwaysFitsAndOthersOnlyBesideIt() {
    BodyMemoryBudget memory = new BodyMemoryBudget(100);
    memory.reserve(150);
    assertThatThrownBy(() -> memory.reserve(10)).isInstanceOf(ApiException.class);
    assertThat(memory.reservedBytes()).isEqualTo(150);
    memory.release(150);
    memory.reserve(60);
    memory.reserve(40);
    assertThatThrownBy(() -> memory.reserve(1)).hasMessageContaining("Too many large requests");
  }
}
