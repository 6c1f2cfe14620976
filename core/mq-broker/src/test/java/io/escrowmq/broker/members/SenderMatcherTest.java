package io.escrowmq.broker.members;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.FakeConnection;
import io.escrowmq.broker.members.SenderMatcher.Match;
import io.escrowmq.spi.protocol.GrouplessProducer;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.tx.requests.CheckChannel.CheckRequest;
import io.escrowmq.tx.requests.CheckChannel.Origin;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.TxHandle;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SenderMatcherTest {

  private static final long STARTED_AT_MS = 1_000;

  private final SenderMatcher matcher = new SenderMatcher(Set.of(), STARTED_AT_MS);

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
          (no group) a        | b        | false | UNCERTAIN     | false
          (no group) a        | b        | true  | SAME_SERVICE  | true
          (no group) a        | cards, b | true  | UNCERTAIN     | false
          a                   | cards, a | false | SENDER        | true
          a                   | cards, b | true  | UNCERTAIN     | false
          """)
  void matchesAProducerWithoutAGroup(
      String sender, String identity, boolean trusted, Match match, boolean mayRollBack) {
    GrouplessProducer producer = GrouplessProducer.ofIdentity(identity);
    SenderMatcher configured = new SenderMatcher(Set.of(trusted ? "t" : "u"), STARTED_AT_MS);
    configured.onHeartbeat(producer);

    assertThat(configured.match(member(producer), checkBack("t", sender))).isEqualTo(match);
    assertThat(configured.isSameService(decider(identity), origin(sender))).isEqualTo(mayRollBack);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          PRODUCER     | cards, http@b | u | 1001 | true
          PRODUCER     | cards, http@a | u | 999  | false
          CHECK_ANSWER | cards, http@a | u | 1001 | false
          CHECK_ANSWER | cards, http@b | * | 999  | true
          CHECK_ANSWER | loans, http@a | * | 1001 | false
          PULL_CHECK   | cards         | u | 1001 | false
          PULL_CHECK   | cards         | t | 1001 | true
          PULL_CHECK   | loans         | t | 1001 | false
          """)
  void anAddressDoesNotIdentifyTheSender(
      DecisionMaker.Kind kind, String identity, String trusted, long dueMs, boolean mayRollBack) {
    assertThat(
            new SenderMatcher(Set.of(trusted), STARTED_AT_MS)
                .isSameService(
                    new DecisionMaker(kind, identity, ""),
                    new Origin("t", "HTTP_t", "cards, http@a", dueMs)))
        .isEqualTo(mayRollBack);
  }

  @Test
  void aGroupWithTheNameOfATopicIsAnotherService() {
    ClientEndpoint named = new ClientEndpoint(new FakeConnection("b"), "b");

    assertThat(matcher.match(named, checkBack("t", "(no group) a"))).isEqualTo(Match.OTHER_SERVICE);
    assertThat(matcher.match(member(new GrouplessProducer("", "c")), checkBack("u", "a")))
        .isEqualTo(Match.OTHER_SERVICE);
    assertThat(matcher.match(named, checkBack("t", "a"))).isEqualTo(Match.SAME_SERVICE);
    assertThat(matcher.isSameService(decider("b"), origin("a"))).isTrue();
  }

  @Test
  void aSenderIsRecognizedWithNamesOfAnyLength() {
    for (int length = 1; length < 300; length++) {
      String identity = "ü".repeat(length) + ", " + "c".repeat(2 * length);
      String sender = GrouplessProducer.ofIdentity(identity).senderId();

      assertThat(sender.getBytes(UTF_8)).hasSizeLessThanOrEqualTo(200);
      assertThat(matcher.isSameService(decider(identity), origin(sender))).isTrue();
      assertThat(matcher.isSameService(decider(identity + "d"), origin(sender))).isFalse();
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
        Optional.empty());
  }

  private static DecisionMaker decider(String identity) {
    return DecisionMaker.member(identity, "t", false);
  }

  private static Origin origin(String sender) {
    return new Origin("t", "t", sender, STARTED_AT_MS);
  }
}
