package io.escrowmq.spring.boot;

import io.escrowmq.spring.SetupException;
import io.escrowmq.streams.OnPoison;
import io.escrowmq.streams.Streams;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * The defaults for all topologies of an application; a {@code StreamsCustomizer} overrides them.
 *
 * @param enabled Whether beans of type Topology run.
 * @param onPoison How to handle an event that has failed three times. Default: stop.
 * @param memory Heap memory for the state of each topology. Default: a quarter of the heap, and at
 *     most 256 MB.
 * @param idleAfter How long a queue must be idle before windows stop waiting for it. Default: 30 s.
 * @param lease How long the other instances wait for an instance that hangs with its connection
 *     open: 1 s to 10 minutes. Default: 10 s.
 */
@ConfigurationProperties("escrowmq.streams")
public record EscrowStreamsProperties(
    @DefaultValue("true") boolean enabled,
    @Nullable OnPoison onPoison,
    @Nullable DataSize memory,
    @Nullable Duration idleAfter,
    @Nullable Duration lease) {

  void applyTo(Streams.Builder settings) {
    apply("on-poison", onPoison, settings::onPoison);
    apply("memory", memory, size -> settings.memory(size.toBytes()));
    apply("idle-after", idleAfter, settings::idleAfter);
    apply("lease", lease, settings::lease);
  }

  private static <T> void apply(String name, @Nullable T value, Consumer<T> setting) {
    try {
      if (value != null) {
        setting.accept(value);
      }
    } catch (IllegalArgumentException e) {
      throw new SetupException(
          "escrowmq.streams." + name + " is invalid: " + e.getMessage(),
          "Specify a value with a unit, such as 30s or 64MB, or remove the setting.");
    }
  }
}
