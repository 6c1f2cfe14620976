package io.escrowmq.server.rest.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.server.rest.messages.LookupView.MatchView;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class LookupMergeTest {
  private static final String PART =
      """
      {"more":false,"notSearched":[{"place":"ARCHIVE","detail":"away","brokers":["NAME"]}],"matches":[
      {"state":"DELAYED","broker":"NAME","topic":"t","uniqueId":"NAME","keys":[],"at":"2026-01-0NAMET00:00:00Z"},
      {"state":"REJECTED","broker":"NAME","topic":"t","uniqueId":"row","keys":[],"at":"2025-01-01T00:00:00Z","outbox":{"source":"s"}}]}
      """;

  private static LookupView merge(String limit) {
    return new ScatterGather(
            List.of("1", "2", "3"),
            "GET",
            Map.of("limit", limit)::get,
            ByteBuffer.allocate(0),
            (broker, _, _) ->
                broker.equals("3")
                    ? new BrokerResponse(503, "text/plain", "down")
                    : new BrokerResponse(200, "application/json", PART.replace("NAME", broker)))
        .run(new LookupMerge())
        .read(LookupView.class);
  }

  @Test
  void listsAnOutboxRowOnceAndNamesTheMissingBroker() {
    LookupView merged = merge("3");
    assertThat(merged.matches()).map(MatchView::uniqueId).containsExactly("2", "1", "row");
    assertThat(merged.more()).isFalse();
    assertThat(merged.notSearched())
        .map(it -> it.place() + " " + it.brokers())
        .containsExactly("BROKER [3]", "ARCHIVE [1, 2]");
  }

  @Test
  void theLimitAppliesToTheCluster() {
    assertThat(merge("2").matches()).hasSize(2);
    assertThat(merge("2").more()).isTrue();
  }
}
