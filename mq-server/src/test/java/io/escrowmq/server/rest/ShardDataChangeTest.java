package io.escrowmq.server.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Changes of each broker's configuration during a rolling update. */
final class ShardDataChangeTest {
  private final List<String> changed = new ArrayList<>();

  record Loss(long unread) {}

  @Test
  void theGuardSeesTheSumOfAllBrokers() {
    assertThat(delete(Map.of("preview", "true"), "a", "b").read(Loss.class).unread()).isEqualTo(4);
    assertThat(delete(Map.of("expected", "3"), "a", "b").status()).isEqualTo(409);
    assertThat(changed).isEmpty();

    assertThat(delete(Map.of("expected", "4"), "a", "b").ok()).isTrue();
    assertThat(changed).containsExactly("a", "b");
  }

  @Test
  void nothingChangesWithoutEveryPreview() {
    assertThat(delete(Map.of(), "a", "down").status()).isEqualTo(503);
    assertThat(changed).isEmpty();
  }

  private BrokerResponse delete(Map<String, String> parameters, String... brokers) {
    return new ScatterGather(
            List.of(brokers),
            "DELETE",
            parameters::get,
            ByteBuffer.allocate(0),
            (broker, overrides, _) -> {
              if (!overrides.containsKey("preview")) {
                changed.add(broker);
              }
              return new BrokerResponse(
                  broker.equals("down") ? 503 : 200, "application/json", "{\"unread\":2}");
            })
        .run(request ->
            MergeFunction.ShardDataChange.afterPreviews(
                request,
                Loss.class,
                all -> new Loss(all.stream().mapToLong(Loss::unread).sum()),
                (loss, expected) -> MessageLossGuard.requireUnread(expected, loss.unread())));
  }
}
