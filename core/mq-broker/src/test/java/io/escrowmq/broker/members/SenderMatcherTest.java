package io.escrowmq.broker.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.FakeConnection;
import io.escrowmq.broker.members.SenderMatcher.Match;
import io.escrowmq.spi.protocol.GrouplessProducer;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.tx.requests.CheckChannel.CheckRequest;
import io.escrowmq.tx.requests.TxHandle;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SenderMatcherTest {

  private final ManualTimeSource time = new ManualTimeSource();
  private final SenderMatcher matcher = new SenderMatcher(time);
  private final long heldAtMs = time.nowMs();

  /** A sender without the prefix has named its group, or was stored by release 1.0.0. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          (no group) cards, a | cards, a | false | SENDER        | true
          (no group) cards, a | cards, b | true  | SAME_SERVICE  | true
          (no group) cards, a | cards, b | false | UNCERTAIN     | false
          (no group) cards, a | loans, a | true  | OTHER_SERVICE | false
          (no group) a        | a        | false | SENDER        | true
          (no group) a        | b        | true  | UNCERTAIN     | false
          (no group) a        | cards, b | true  | UNCERTAIN     | false
          a                   | cards, a | false | SENDER        | true
          a                   | cards, b | true  | UNCERTAIN     | false
          """)
  void matchesAProducerWithoutAGroup(
      String sender, String identity, boolean startsLater, Match match, boolean mayRollBack) {
    GrouplessProducer producer = GrouplessProducer.ofIdentity(identity);
    if (!startsLater) {
      matcher.onHeartbeat(producer);
    }
    time.advance(Duration.ofSeconds(1));
    matcher.onHeartbeat(producer);

    assertThat(matcher.match(member(producer), checkBack("t", sender))).isEqualTo(match);
    assertThat(matcher.isSameService(identity, sender, heldAtMs)).isEqualTo(mayRollBack);
  }

  @Test
  void aRestartedBrokerRecognizesOnlyTheSender() {
    time.advance(Duration.ofSeconds(1));
    SenderMatcher restarted = new SenderMatcher(time);
    restarted.onHeartbeat(new GrouplessProducer("cards", "b"));

    assertThat(restarted.isSameService("cards, a", "(no group) cards, a", heldAtMs)).isTrue();
    assertThat(restarted.isSameService("cards, b", "(no group) cards, a", heldAtMs)).isFalse();
  }

  @Test
  void aGroupWithTheNameOfATopicIsAnotherService() {
    ClientEndpoint named = new ClientEndpoint(new FakeConnection("b"), "b");

    assertThat(matcher.match(named, checkBack("t", "(no group) a"))).isEqualTo(Match.OTHER_SERVICE);
    assertThat(matcher.match(member(new GrouplessProducer("", "c")), checkBack("u", "a")))
        .isEqualTo(Match.OTHER_SERVICE);
    assertThat(matcher.match(named, checkBack("t", "a"))).isEqualTo(Match.SAME_SERVICE);
    assertThat(matcher.isSameService("b", "a", heldAtMs)).isTrue();
  }

  @Test
  void aSenderIsRecognizedWithNamesOfAnyLength() {
    for (int length = 1; length < 300; length++) {
      String identity = "ü".repeat(length) + ", " + "c".repeat(2 * length);
      String sender = GrouplessProducer.ofIdentity(identity).senderId();

      assertThat(sender.getBytes(UTF_8)).hasSizeLessThanOrEqualTo(200);
      assertThat(matcher.isSameService(identity, sender, heldAtMs)).isTrue();
      assertThat(matcher.isSameService(identity + "d", sender, heldAtMs)).isFalse();
    }
  }

  private static ClientEndpoint member(GrouplessProducer producer) {
    return new ClientEndpoint(new FakeConnection("c").producingAs(producer), producer.clientId());
  }

  private CheckRequest checkBack(String topic, String sender) {
    return new CheckRequest(
        new TxHandle(1, 2),
        "t",
        SampleMessages.message(new QueueId(topic, 0), "half"),
        1,
        sender,
        Optional.empty(),
        heldAtMs);
  }
}
