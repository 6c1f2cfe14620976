package io.escrowmq.server.rest.topics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.server.overview.TopicUsage;
import io.escrowmq.server.rest.ApiException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class TopicOrderTest {

  private static final Map<String, Long> SIZES = Map.of("a", 9L, "ab", 1_000L, "b", 0L, "c", 9L);

  @Test
  void keysSortByTheColumnAndThenByName() {
    assertThat(sorted(null, null)).containsExactly("a", "ab", "b", "c");
    assertThat(sorted("name", "desc")).containsExactly("c", "b", "ab", "a");
    assertThat(sorted("size", null)).containsExactly("ab", "a", "c", "b");
    assertThat(sorted("size", "asc")).containsExactly("b", "a", "c", "ab");
  }

  @Test
  void unknownColumnsAndOrdersAreRefused() {
    assertThatThrownBy(() -> sorted("bytes", null)).isInstanceOf(ApiException.class);
    assertThatThrownBy(() -> sorted("size", "down")).isInstanceOf(ApiException.class);
  }

  private static List<String> sorted(@Nullable String sort, @Nullable String direction) {
    TopicOrder order = TopicOrder.parse(sort, direction);
    return SIZES.keySet().stream()
        .sorted(Comparator.comparing(it -> order.key(it, new TopicUsage(0, SIZES.get(it), 0, 0))))
        .toList();
  }
}
