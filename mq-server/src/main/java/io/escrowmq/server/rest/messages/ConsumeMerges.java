package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.BrokerResponses;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.server.rest.messages.ConsumeController.DeliveryReceipt;
import io.escrowmq.server.rest.messages.ConsumeController.ReceiveRequest;
import io.escrowmq.server.rest.messages.ConsumeController.SettleRequest;
import io.escrowmq.server.rest.messages.ConsumeController.Settled;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.RandomBytesSource;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import tools.jackson.databind.JsonNode;

/** Consumes from all brokers. A receipt names the broker of its message. */
final class ConsumeMerges {
  private ConsumeMerges() {}

  /**
   * Asks one broker at a time, beginning with a random one, so that no message is leased without
   * being returned. The first broker with messages ends the round, because a broker delivers some
   * messages alone. A response without messages requires all brokers.
   */
  @Component
  static final class Receive implements MergeFunction {
    /** The time for which one round waits, at all brokers together. */
    private static final long ROUND_WAIT_MS = 300;

    private final TimeSource time;
    private final RandomBytesSource random = RandomBytesSource.system();

    Receive(TimeSource time) {
      this.time = time;
    }

    @Override
    public BrokerResponse merge(ScatterGather request) {
      ReceiveRequest input = request.body(ReceiveRequest.class);
      long endNanos = time.nanos() + TimeUnit.MILLISECONDS.toNanos(input.checkedWaitMs());
      List<String> brokers = new ArrayList<>(request.brokers());
      Collections.rotate(brokers, ByteBuffer.wrap(random.bytes(Integer.BYTES)).getInt());
      BrokerResponses round = round(request, input, brokers, 0);
      while (round.entries("receipts").isEmpty()) {
        List<String> answering = round.requireAll().answering();
        long leftMs = TimeUnit.NANOSECONDS.toMillis(endNanos - time.nanos());
        if (leftMs <= 0) {
          break;
        }
        round =
            round(
                request,
                input,
                answering,
                Math.ceilDiv(Math.min(leftMs, ROUND_WAIT_MS), answering.size()));
      }
      return round.merged(
          Map.of("messages", round.entries("messages"), "receipts", round.entries("receipts")));
    }

    private static BrokerResponses round(
        ScatterGather request, ReceiveRequest input, List<String> brokers, long waitMs) {
      Map<String, BrokerResponse> responses = new LinkedHashMap<>();
      ScatterGather waiting =
          request.withBody(
              new ReceiveRequest(
                  input.topic(),
                  input.max(),
                  waitMs,
                  input.leaseMs(),
                  input.ordered(),
                  input.join()));
      for (String broker : brokers) {
        BrokerResponse response = waiting.send(broker);
        boolean refused =
            response.status() == HttpStatus.BAD_REQUEST.value()
                || response.status() == HttpStatus.CONFLICT.value();
        responses.put(broker, refused ? response.orThrow() : response);
        if (response.ok() && !response.read(JsonNode.class).path("receipts").isEmpty()) {
          break;
        }
      }
      return new BrokerResponses(responses);
    }
  }

  /** Sends each receipt to its broker. After a failure, the request can be repeated. */
  static final class Settle implements MergeFunction {
    @Override
    public BrokerResponse merge(ScatterGather request) {
      SettleRequest input = request.body(SettleRequest.class);
      List<DeliveryReceipt> receipts = ConsumeController.checkedReceipts(input);
      Map<String, List<@Nullable DeliveryReceipt>> owned = new LinkedHashMap<>();
      for (DeliveryReceipt it : receipts) {
        if (it.broker() == null) {
          throw MessageRequestValidator.invalid(
              "A receipt lacks its member 'broker': send receipts as they were received");
        }
        owned
            .computeIfAbsent(it.broker(), _ -> new ArrayList<>())
            .add(
                new DeliveryReceipt(
                    it.queue(), it.offset(), it.popTimeMs(), it.generation(), null));
      }
      BrokerResponses responses =
          BrokerResponses.gather(
                  owned.keySet(),
                  broker ->
                      request
                          .withBody(new SettleRequest(input.topic(), owned.get(broker)))
                          .send(broker))
              .requireAll();
      Map<String, Iterator<Delivery.Outcome>> outcomes = new HashMap<>();
      responses
          .byBroker()
          .forEach((broker, response) ->
              outcomes.put(broker, response.orThrow().read(Settled.class).outcomes().iterator()));
      return responses.merged(
          new Settled(
              receipts.stream()
                  .map(it -> Objects.requireNonNull(outcomes.get(it.broker())).next())
                  .toList()));
    }
  }
}
