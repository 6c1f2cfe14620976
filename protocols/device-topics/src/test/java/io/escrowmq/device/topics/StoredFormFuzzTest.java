package io.escrowmq.device.topics;

import com.code_intelligence.jazzer.junit.FuzzTest;
import org.junit.jupiter.api.Tag;

/** A target for fuzzing; {@link StoredFormTest} makes the same checks in every build. */
@Tag("campaign")
final class StoredFormFuzzTest {

  @FuzzTest(maxDuration = "60s")
  void message(byte[] bytes) {
    StoredFormTest.check(bytes);
  }
}
