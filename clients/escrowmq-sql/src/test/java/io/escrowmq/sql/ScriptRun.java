package io.escrowmq.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.streams.Format;
import io.escrowmq.streams.StreamMessage;
import io.escrowmq.streams.TestStreams;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Runs a script on {@link TestStreams}. JSON is written with single quotes, in both directions. */
public final class ScriptRun {
  private final TestStreams streams;

  private ScriptRun(CompiledScript script) {
    this.streams =
        TestStreams.of(
            script.topology().orElseThrow(),
            Instant.parse("2027-01-01T00:00:00Z"),
            script::configure);
  }

  /**
   * Starts the job {@code job}. The clock is fixed at the beginning of 2027, and no event is late
   * until the test advances it.
   */
  public static ScriptRun of(String script, SqlFunction... functions) {
    return new ScriptRun(Sql.compile("job", script, List.of(functions)));
  }

  public TestStreams streams() {
    return streams;
  }

  public ScriptRun send(String topic, String json) {
    return send(topic, "", json);
  }

  public ScriptRun send(String topic, String orderingKey, String json) {
    return send(topic, message(json).withOrderingKey(orderingKey));
  }

  public ScriptRun send(String topic, StreamMessage<byte[]> message) {
    streams.send(topic, message);
    return this;
  }

  public static StreamMessage<byte[]> message(String json) {
    return StreamMessage.of(json.replace('\'', '"').getBytes(UTF_8));
  }

  public ScriptRun closeWindows() {
    streams.advance(Duration.ofDays(30));
    return this;
  }

  public List<String> read(String topic) {
    return streams.read(topic, Format.text()).stream().map(it -> it.replace('"', '\'')).toList();
  }

  public List<StreamMessage<String>> messages(String topic) {
    return streams.read(topic, Format.message(Format.text()));
  }
}
