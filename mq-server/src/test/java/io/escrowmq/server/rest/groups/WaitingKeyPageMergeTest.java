package io.escrowmq.server.rest.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.rest.ResultPage;
import io.escrowmq.server.rest.groups.WaitingKeyController.KeyCause;
import io.escrowmq.server.rest.groups.WaitingKeyController.PageMerge;
import io.escrowmq.server.rest.groups.WaitingKeyController.WaitingKeyView;
import io.escrowmq.server.rest.groups.WaitingKeyController.WaitingKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class WaitingKeyPageMergeTest {

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 9})
  void thePagesHaveEachKeyOfEachBrokerOnce(int limit) {
    List<String> listed = new ArrayList<>();
    String cursor = null;
    do {
      Map<String, WaitingKeys> pages =
          new TreeMap<>(
              Map.of("a", page(cursor, limit, 1, 2, 3, 7), "b", page(cursor, limit, 2, 7, 8)));
      WaitingKeys merged = PageMerge.merge(pages, limit);
      assertThat(merged.total()).isEqualTo(7);
      merged.keys().forEach(it -> listed.add(it.broker() + it.offset()));
      cursor = merged.nextCursor();
    } while (cursor != null);

    assertThat(listed).containsExactly("a1", "a2", "b2", "a3", "a7", "b7", "b8");
  }

  private static WaitingKeys page(String cursor, int limit, long... offsets) {
    ResultPage<WaitingKeyView> page =
        ResultPage.of(
            LongStream.of(offsets).mapToObj(WaitingKeyPageMergeTest::keyAt).toList(),
            ResultPage.PageRequest.of(limit, cursor, null),
            WaitingKeyView::topic,
            WaitingKeyView::sortKey);
    return new WaitingKeys(page.entries(), page.total(), page.nextCursor(), null);
  }

  private static WaitingKeyView keyAt(long offset) {
    return new WaitingKeyView(
        "k", "t", 0, offset, KeyCause.FAILED, false, 1, 1, null, null, null, null, null, null);
  }
}
