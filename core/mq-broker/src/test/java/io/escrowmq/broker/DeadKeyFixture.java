package io.escrowmq.broker;

import io.escrowmq.broker.PopFixture.Got;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.readers.ReaderOptions;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/** The group "g", which pops the topic "orders" by key. A body's first letter is its key. */
final class DeadKeyFixture implements AutoCloseable {

  static final QueueId ORDERS = new QueueId("orders", 0);
  static final ConsumerFailure FAILURE = new ConsumerFailure("com.shop.NoStock", "none left");

  final BrokerFixture fixture = BrokerFixture.withDefaults();
  final PopFixture member = new PopFixture(fixture, "g", "orders");

  DeadKeyFixture() {
    fixture.topic("orders", 1);
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("g", 1));
  }

  void send(String... bodies) {
    for (String body : bodies) {
      fixture.send(
          Requests.to("orders")
              .key(body)
              .property(PropertyNames.ORDERING_KEY, body.substring(0, 1))
              .body(body));
    }
  }

  /** Pops after the time within which a key is released. */
  List<Got> pop() {
    fixture.pass(Duration.ofSeconds(1));
    return popNow();
  }

  private List<Got> popNow() {
    return PopFixture.got(
        BrokerFixture.get(
            member.door().pop(member.request(32, 3_600_000, 0).with(ReaderOptions.BY_KEY))));
  }

  /** Acknowledges messages until none comes, and returns their bodies. */
  List<String> consume() {
    List<String> bodies = new ArrayList<>();
    for (List<Got> got = pop(); !got.isEmpty(); got = pop()) {
      member.ackAll(got);
      bodies.addAll(PopFixture.bodies(got));
    }
    return bodies;
  }

  void fail(Got got, long delayMs) {
    var _ = BrokerFixture.get(member.door().reportFailure("g", got.delivery(), delayMs, FAILURE));
  }

  /** Fails every attempt of the available messages. */
  void failUntilDead() {
    for (List<Got> got = pop(); !got.isEmpty(); got = popNow()) {
      got.forEach(it -> fail(it, 1));
      fixture.pass(Duration.ofMillis(1));
    }
  }

  void change(DeadLetterChange.Operation operation, long... offsets) {
    List<DeadLetterDesk.Letter> letters =
        LongStream.of(offsets).mapToObj(it -> new DeadLetterDesk.Letter(0, it)).toList();
    var order = new DeadLetterDesk.Order("g", letters, false, "ann", "");
    var _ = admin().deadLetters().change(new DeadLetterChange(order, operation, false));
  }

  BrokerAdmin admin() {
    return BrokerAdmin.of(fixture.broker);
  }

  @Override
  public void close() {
    fixture.close();
  }
}
