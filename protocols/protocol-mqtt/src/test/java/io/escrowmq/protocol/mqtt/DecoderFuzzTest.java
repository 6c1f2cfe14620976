package io.escrowmq.protocol.mqtt;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.PacketBytes;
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
    DecoderTest.check(PacketBytes.bytes(ConnectBuilder.of("a").bytes(), bytes));
    DecoderTest.check(PacketBytes.bytes(new ConnectBuilder(4, "a").bytes(), bytes));
  }
}
