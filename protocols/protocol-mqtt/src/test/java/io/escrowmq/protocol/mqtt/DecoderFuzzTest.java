package io.escrowmq.protocol.mqtt;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.dev.mqtt.Greeting;
import io.escrowmq.dev.mqtt.Wire;
import org.junit.jupiter.api.Tag;

/** Targets for fuzzing; {@link DecoderTest} makes the same checks in every build. */
@Tag("campaign")
final class DecoderFuzzTest {

  @FuzzTest(maxDuration = "60s")
  void stream(byte[] bytes) {
    DecoderTest.check(bytes);
  }

  /** What follows a CONNECT. */
  @FuzzTest(maxDuration = "60s")
  void packets(byte[] bytes) {
    DecoderTest.check(Wire.bytes(Greeting.of("a").bytes(), bytes));
    DecoderTest.check(Wire.bytes(new Greeting(4, "a").bytes(), bytes));
  }
}
