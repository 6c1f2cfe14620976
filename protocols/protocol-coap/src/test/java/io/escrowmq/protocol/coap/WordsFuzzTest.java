package io.escrowmq.protocol.coap;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.code_intelligence.jazzer.junit.FuzzTest;
import org.junit.jupiter.api.Tag;

/** A target for fuzzing; {@link WordsTest} makes the same checks in every build. */
@Tag("campaign")
final class WordsFuzzTest {

  @FuzzTest(maxDuration = "60s")
  void words(byte[] bytes) {
    WordsTest.check(new String(bytes, UTF_8));
  }
}
