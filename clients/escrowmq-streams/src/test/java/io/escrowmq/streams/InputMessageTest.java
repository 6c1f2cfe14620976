package io.escrowmq.streams;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

final class InputMessageTest {
  private static final Format<InputMessage<String>> INPUTS = Format.input(Format.text());

  @Test
  void anInputHasItsIdAndTimesAndIsSentWithoutThem() {
    Topology topology = Topology.of("inputs");
    Table<String, InputMessage<String>> table = topology.table("in", Format.text(), INPUTS);
    table.to("out");
    TestStreams streams = TestStreams.of(topology);
    InputMessage<String> input =
        new InputMessage<>(
            "id-1",
            Instant.EPOCH,
            streams.now(),
            StreamMessage.of("body").withTag("tag").withOrderingKey("key"));
    streams.send("in", input);
    assertThat(streams.get(table, "key")).contains(input);
    assertThat(streams.read("out", Format.message(Format.text()))).containsExactly(input.message());
  }

  @Test
  void theStoredBytesDoNotChange() {
    InputMessage<String> input =
        new InputMessage<>(
            "i", Instant.ofEpochMilli(2), Instant.ofEpochMilli(3), StreamMessage.of("b"));
    assertThat(HexFormat.of().formatHex(INPUTS.encode(input))).isEqualTo("020269040602000062");
  }
}
