package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.security.Caller;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The broker's view of a consumer that polls for messages, and that cannot receive requests from
 * the server.
 *
 * @param open false once the consumer no longer waits for messages, so that the broker leases none
 *     to the consumer
 */
public record PollingConsumer(
    String id,
    InetSocketAddress remoteAddress,
    String clientDescription,
    Optional<Caller> caller,
    BooleanSupplier open)
    implements ClientConnection {

  private static final Logger LOG = LoggerFactory.getLogger(PollingConsumer.class);

  @Override
  public boolean isOpen() {
    return open.getAsBoolean();
  }

  @Override
  public boolean push(ServerPush push) {
    return false;
  }

  /**
   * Ends the leases of messages that did not reach their consumer, so that other members of the
   * group get the messages immediately. No attempt is used up. Blocks.
   */
  public static void releaseLeases(
      PopServices popping, PopRequest request, List<Delivery> deliveries) {
    if (request.ordered() && !request.attemptId().isEmpty()) {
      // The leases are kept. An ordered consumer retries with the same attempt id and gets the
      // same messages; until then no other consumer may overtake it.
      return;
    }
    var _ =
        CompletableFuture.allOf(
                deliveries.stream()
                    .map(it ->
                        popping
                            .leases()
                            .suspend(request.consumerGroup(), it, 0)
                            .toCompletableFuture())
                    .toArray(CompletableFuture[]::new))
            .whenComplete((_, failure) -> {
              if (failure != null) {
                LOG.debug(
                    "failed to release undelivered messages; they will be redelivered when"
                        + " their leases expire: {}",
                    failure.toString());
              }
            });
  }
}
