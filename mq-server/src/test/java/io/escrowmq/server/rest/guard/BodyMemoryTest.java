package io.escrowmq.server.rest.guard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.server.rest.ApiException;
import org.junit.jupiter.api.Test;

/** Large bodies share a bounded memory. */
final class BodyMemoryTest {

  @Test
  void oneAlwaysFitsAndOthersOnlyBesideIt() {
    BodyMemory memory = new BodyMemory(100);
    memory.take(150);
    assertThatThrownBy(() -> memory.take(10)).isInstanceOf(ApiException.class);
    assertThat(memory.taken()).isEqualTo(150);
    memory.giveBack(150);
    memory.take(60);
    memory.take(40);
    assertThatThrownBy(() -> memory.take(1)).hasMessageContaining("Too many large requests");
  }
}
