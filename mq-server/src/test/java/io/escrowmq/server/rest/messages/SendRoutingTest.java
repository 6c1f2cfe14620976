package io.escrowmq.server.rest.messages;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.messages.BulkSendController.BulkSent;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class SendRoutingTest {
  @Test
  void messagesAfterTheFirstFailureAreUncertainOrNotSent() {
    Map<String, List<Integer>> sent = new HashMap<>();
    BrokerResponse response =
        SendRouting.sendParts(
            List.of("a", "b", "c", "b", "a", "c"),
            (broker, indexes) -> {
              sent.put(broker, indexes);
              return BrokerResponse.merged(
                  new BulkSent(broker.equals("b") ? 1 : indexes.size(), 0, 0, null), List.of());
            });
    assertThat(sent).isEqualTo(Map.of("a", List.of(0, 4), "b", List.of(1, 3), "c", List.of(2)));
    assertThat(response.read(BulkSent.class)).isEqualTo(new BulkSent(3, 0, 2, null));
  }

  @Test
  void anUnreachableBrokerDoesNotHideTheStoredMessages() {
    BulkSent result =
        SendRouting.sendParts(
                List.of("a", "b", "b"),
                (broker, _) ->
                    broker.equals("a")
                        ? BrokerResponse.merged(new BulkSent(1, 1, 0, null), List.of())
                        : new BrokerResponse(502, "", "down"))
            .read(BulkSent.class);
    assertThat(result)
        .isEqualTo(
            new BulkSent(1, 1, 2, new BulkSendController.BulkFailure(502, "down", "down", "down")));
  }

  @Test
  void aFormerBrokerConfirmsMessagesBehindAGap() {
    List<Integer> found = new ArrayList<>();
    var stale = new BulkSendController.BulkFailure(503, "STALE_LAYOUT", "", "");
    Map<List<Integer>, BulkSent> results =
        Map.of(
            List.of(0, 2, 4, 6),
            new BulkSent(1, 1, 2, stale),
            List.of(4),
            new BulkSent(1, 1, 0, null));
    assertThat(
            SendRouting.findFirstSends(
                List.of(0, 2, 4, 6),
                it -> BrokerResponse.merged(results.get(it), List.of()),
                found::add))
        .isEmpty();
    assertThat(found).containsExactly(0, 4);
  }
}
