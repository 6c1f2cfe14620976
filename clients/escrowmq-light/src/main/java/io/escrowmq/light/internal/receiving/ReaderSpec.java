package io.escrowmq.light.internal.receiving;

import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.KeyOrder;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueueName;

/**
 * The fields that the fetches and reports of one reader share.
 *
 * @param maxAttempts the attempt whose failure makes a dead letter; 0 for the group's limit
 * @param keyWaits whether a dead letter blocks its key, unless its outcome says otherwise
 */
public record ReaderSpec(
    ConsumerGroupSpec group,
    String id,
    KeyOrder order,
    long leaseMs,
    int maxAttempts,
    boolean keyWaits) {

  private static final String KEY_ORDER = "keyOrder";

  /** Whether the response to a heartbeat, a pull or a pop announces order by key. */
  public static boolean isSupportedBy(InboundFrame response) {
    return response.field(KEY_ORDER).equals("true");
  }

  /** Adds the reader to a pull, a pop or a notification. */
  public OutboundRequest addTo(OutboundRequest fetch, int maxPerKey) {
    return identified(fetch).with("maxPerKey", maxPerKey);
  }

  private OutboundRequest identified(OutboundRequest request) {
    return request.with(KEY_ORDER, order.name()).with("reader", id).with("leaseMs", leaseMs);
  }

  OutboundRequest request(QueueName queue, ProgressReport report) {
    return identified(group.request(ProtocolCodes.REPORT_PROGRESS, queue))
        .with("step", report.step().name())
        .with("sequence", report.sequence())
        .with("position", report.position())
        .with("maxAttempts", maxAttempts)
        .with("keyWaits", report.keyWaits())
        .withBody(report.body());
  }
}
