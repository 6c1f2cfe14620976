package io.escrowmq.benchmarks.growth;

import io.escrowmq.benchmarks.harness.LightLoad;
import io.escrowmq.light.Outgoing;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Grows the number of delayed messages that have one delivery time, as standing orders do. */
final class DueTimeGrowthScenario extends GrowthScenario {
  private static final int WARM_UP = 10_000;
  private static final Duration MIN_LEAD = Duration.ofSeconds(3);

  /** The time of one send in the previous fill, from which the delivery time is planned. */
  private Duration sendTime = Duration.ofNanos(500_000);

  private String topic = "";
  private Instant due = Instant.EPOCH;

  DueTimeGrowthScenario(GrowthServer server) {
    super(server, "messages with one delivery time", 1_000);
  }

  @Override
  boolean isIncremental() {
    return false;
  }

  @Override
  void warmUp() throws Exception {
    growTo(WARM_UP);
    additionalValues();
  }

  @Override
  void create(int from, int size) throws Exception {
    topic = server.newTopic();
    Instant start = Instant.now();
    due = start.plus(MIN_LEAD).plus(sendTime.multipliedBy(2L * size));
    LightLoad.send(server.client(), 0, size, _ -> Outgoing.to(topic, new byte[100]).deliverAt(due));
    sendTime = Duration.between(start, Instant.now()).dividedBy(size);
  }

  @Override
  List<MeasuredValue> additionalValues() throws Exception {
    String otherTopic = server.newTopic();
    server.client().send(Outgoing.to(otherTopic, "reminder").deliverAt(due.plusMillis(1)));
    Duration lead = Duration.between(Instant.now(), due);
    if (lead.isNegative()) {
      throw new IllegalStateException(
          "the sends ended after their delivery time; repeat the run on an idle machine");
    }
    Thread.sleep(lead);
    List<MeasuredValue> values = new ArrayList<>();
    values.addAll(
        measureBesideSends(
            "all delivered",
            () -> {
              server.awaitVisible(otherTopic, 1);
              double lateSeconds = Duration.between(due, Instant.now()).toNanos() / 1e9;
              values.add(
                  new MeasuredValue(
                      "another topic's next message, late by", GrowthMeasure.STALL, lateSeconds));
              server.awaitVisible(topic, currentSize());
            }));
    return values;
  }

  @Override
  List<TimedQuery> queries() {
    return List.of();
  }
}
