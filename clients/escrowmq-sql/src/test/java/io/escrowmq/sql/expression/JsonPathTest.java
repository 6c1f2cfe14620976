package io.escrowmq.sql.expression;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.sql.TestSeeds;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class JsonPathTest {
  @Test
  void findsAValueAtARandomPathAndSurvivesDamage() {
    Random random = TestSeeds.random();
    for (int round = 0; round < 300; round++) {
      String value = random.nextLong() + ".10";
      String json = value;
      String path = "";
      for (int depth = random.nextInt(6); depth > 0; depth--) {
        int index = random.nextInt(-3, 3);
        path = (index < 0 ? ".a" : "[" + index + "]") + path;
        json =
            index < 0
                ? "{\"b\":{\"a\":0},\"a\":" + json + ",\"c\":[]}"
                : "[" + "{\"a\":[1]},".repeat(index) + json + ",2]";
      }
      path = (random.nextBoolean() ? "strict $" : "$") + path;
      assertThat(JsonPath.parse(path).find(json)).as("%s in %s", path, json).containsExactly(value);
      byte[] damaged = (path + "\n" + json).getBytes(UTF_8);
      damaged[random.nextInt(damaged.length)] = damaged[random.nextInt(damaged.length)];
      fuzz(damaged);
    }
  }

  /** The first line is the path, and the rest is the document. */
  @Tag("campaign")
  @FuzzTest(maxDuration = "60s")
  void fuzz(byte[] bytes) {
    String[] parts = (new String(bytes, UTF_8) + "\n").split("\n", 2);
    try {
      assertThat(JsonPath.parse(parts[0]).find(parts[1])).hasSizeLessThan(parts[1].length());
    } catch (IllegalArgumentException e) {
      assertThat(e).hasMessageContaining("JSON");
    }
  }
}
