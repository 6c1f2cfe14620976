package io.escrowmq.server.rest.messages;

import io.escrowmq.http.api.routing.ReceiveRouter;
import io.escrowmq.server.rest.BrokerRefusalException;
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
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import tools.jackson.databind.JsonNode;

/** Consumes from all brokers. A receipt names the broker of its message. */
final class ConsumeMerges {
  private ConsumeMerges() {}

  /** Receives through the {@link ReceiveRouter}, beginning at a random broker. */
  @Component
  static final class Receive implements MergeFunction {
    private final TimeSource time;
    private final RandomBytesSource random = RandomBytesSource.system();

    Receive(TimeSource time) {
      this.time = time;
    }

    @Override
    public BrokerResponse merge(ScatterGather request) {
      ReceiveRequest input = request.body(ReceiveRequest.class);
      long waitMs = input.checkedWaitMs();
      PollingTransport transport = new PollingTransport(request, input, time);
      int first = ByteBuffer.wrap(random.bytes(Integer.BYTES)).getInt();
      new ReceiveRouter(transport, time, request.brokers().size(), first).receive(waitMs);
      BrokerResponses all = new BrokerResponses(transport.responses);
      return all.merged(
          Map.of("messages", all.entries("messages"), "receipts", all.entries("receipts")));
    }
  }

  /**
   * Waits at one broker after the other, because the REST API has no call that only watches. The
   * first broker with messages ends the request, because a broker delivers some messages alone.
   */
  private static final class PollingTransport implements ReceiveRouter.ShardTransport {

    /** The time for which one round waits, at all brokers together. */
    private static final long ROUND_WAIT_MS = 300;

    private final ScatterGather request;
    private final ReceiveRequest input;
    private final TimeSource time;
    private final Map<String, BrokerResponse> responses = new LinkedHashMap<>();
    private long waitMs;
    private boolean found;

    PollingTransport(ScatterGather request, ReceiveRequest input, TimeSource time) {
      this.request = request;
      this.input = input;
      this.time = time;
    }

    @Override
    public Optional<Throwable> pop(int shard) {
      String broker = request.brokers().get(shard);
      var call =
          new ReceiveRequest(
              input.topic(),
              input.max(),
              waitMs,
              input.leaseMs(),
              input.ordered(),
              input.maxPerKey(),
              input.join());
      BrokerResponse response = request.withBody(call).send(broker);
      boolean refused =
          response.status() == HttpStatus.BAD_REQUEST.value()
              || response.status() == HttpStatus.CONFLICT.value();
      responses.put(broker, refused ? response.orThrow() : response);
      found = response.ok() && !response.read(JsonNode.class).path("receipts").isEmpty();
      return response.ok() ? Optional.empty() : Optional.of(new BrokerRefusalException(response));
    }

    @Override
    public boolean hasMessages() {
      return found;
    }

    @Override
    public boolean wantsMore() {
      return !found;
    }

    @Override
    public boolean lacksTopic(int shard, Throwable failure) {
      return failure instanceof BrokerRefusalException it && it.response().isNotFound();
    }

    @Override
    public boolean waitsFor(Throwable failure) {
      return false;
    }

    @Override
    public List<Integer> awaitShards(List<Integer> answering, long deadlineNanos) {
      long leftMs = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - time.nanos());
      waitMs = Math.ceilDiv(Math.clamp(leftMs, 1, ROUND_WAIT_MS), answering.size());
      return answering;
    }

    @Override
    public void fail(Map<Integer, Throwable> failures) {
      BrokerResponses _ = new BrokerResponses(responses).requireAll();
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
