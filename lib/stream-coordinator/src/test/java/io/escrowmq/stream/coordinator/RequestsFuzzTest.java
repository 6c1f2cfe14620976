package io.escrowmq.stream.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.codec.ByteReader;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/**
 * Any bytes are refused with a reason, or are a request that reads the same when it is written
 * again.
 */
final class RequestsFuzzTest {
  private static final Layout LAYOUT = new Layout("0123abcd", List.of("a", "b"), 32, true);
  private static final Plan PLAN =
      new Plan(
          List.of("in"),
          List.of("out"),
          List.of(new Plan.Step("s", "keys", true)),
          "text",
          "drawing");
  private static final ApplicationRow APPLICATION =
      new ApplicationRow("app", LAYOUT, PLAN, List.of(), List.of(), false);

  private static final List<UnaryOperator<byte[]>> REQUESTS =
      List.of(
          it -> Open.read(new ByteReader(it)).bytes(),
          it -> Take.read(new ByteReader(it)).bytes(),
          it -> ReadEvents.read(new ByteReader(it)).bytes(),
          it -> ReadState.read(new ByteReader(it)).bytes(),
          it -> checked(Commit.read(new ByteReader(it))).bytes());

  private static Commit checked(Commit commit) {
    try {
      CommitRules.check(commit, APPLICATION, StreamLimits.COMMIT_CHANGES);
    } catch (StreamRejectedException refusal) {
      assertThat(refusal.remedy()).isNotBlank();
    }
    return commit;
  }

  @FuzzTest(maxDuration = "60s")
  void body(byte[] body) {
    for (UnaryOperator<byte[]> again : REQUESTS) {
      byte[] written;
      try {
        written = again.apply(body);
      } catch (IllegalArgumentException refusal) {
        assertThat(refusal)
            .isExactlyInstanceOf(IllegalArgumentException.class)
            .message()
            .isNotBlank();
        continue;
      }
      assertThat(again.apply(written)).isEqualTo(written);
    }
  }

  @Test
  void requestsComeBackAsTheyWereAndSurviveDamage() {
    TaskRow row = TaskRow.first(TaskName.partition(3), 0, -5);
    byte[] key = {3, 1};
    List<byte[]> requests =
        List.of(
            new Open("app", Optional.of(new Open.Definition(LAYOUT, PLAN))).bytes(),
            new Take(
                    "app",
                    "id",
                    Long.MIN_VALUE,
                    "Köln",
                    Take.Wish.STAY,
                    100,
                    List.of(Take.Held.of(row)))
                .bytes(),
            new ReadEvents(
                    "app",
                    "id",
                    250,
                    Long.MAX_VALUE,
                    true,
                    List.of(new ReadEvents.Cursor("in", false, 1, 2, 3, 4, 5)))
                .bytes(),
            new ReadState(
                    "app", "id", List.of(Take.Held.of(row)), List.of(ReadState.Range.only(key)))
                .bytes(),
            new Commit(
                    "app",
                    "id",
                    List.of(new Commit.Task(row, List.of(new Commit.Change(key, false, key, -1)))),
                    List.of(new Commit.Output("out", false, -7, "k", 8, key)),
                    List.of(new Commit.Letter(row.name(), 9, "r", key, "why")))
                .bytes());
    Random random = new Random(1);
    for (int i = 0; i < requests.size(); i++) {
      byte[] whole = requests.get(i);
      assertThat(REQUESTS.get(i).apply(whole)).isEqualTo(whole);
      for (int round = 0; round < 200; round++) {
        byte[] damaged = Arrays.copyOf(whole, round < whole.length ? round + 1 : whole.length);
        damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
        body(damaged);
      }
    }
  }
}
