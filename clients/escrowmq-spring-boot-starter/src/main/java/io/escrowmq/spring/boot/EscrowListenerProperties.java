package io.escrowmq.spring.boot;

import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.ListenerDefaults;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * What an application can set for all its listeners; what an annotation says outweighs it.
 *
 * @param concurrency How many calls of each listener there are at once.
 * @param attempts Deliveries before a message becomes a dead letter. Ordered listeners never give
 *     up by this. Default: 16.
 * @param backOff Pauses between deliveries, the last one for all later ones. Default: 10 s at
 *     first, later more.
 * @param notRetried Classes of exceptions after which a message is a dead letter at once.
 * @param autoStartup Whether listeners receive from the start.
 */
@ConfigurationProperties("escrowmq.client.listener")
public record EscrowListenerProperties(
    @DefaultValue("8") int concurrency,
    @Nullable Integer attempts,
    @DefaultValue List<Duration> backOff,
    @DefaultValue List<Class<? extends Throwable>> notRetried,
    @DefaultValue("true") boolean autoStartup) {

  ListenerDefaults defaults() {
    return new ListenerDefaults(
        concurrency,
        attempts == null ? EscrowListener.DEFAULT_ATTEMPTS : attempts,
        backOff,
        notRetried,
        autoStartup);
  }
}
