package io.escrowmq.spring.boot;

import io.escrowmq.spring.internal.listening.ListenerDefaults;
import java.time.Duration;
import java.util.List;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The defaults for all listeners of an application; annotation attributes override them.
 *
 * @param concurrency Number of concurrent calls per listener.
 * @param attempts Number of deliveries before a message becomes a dead letter. Does not apply to
 *     ordered listeners. Default: 16.
 * @param backOff Delays between deliveries; the last one applies to all later deliveries. Default:
 *     10 s at first, then increasing.
 * @param notRetried Exception classes that make a message a dead letter immediately.
 * @param autoStartup Whether listeners start automatically.
 */
@ConfigurationProperties("escrowmq.client.listener")
public record EscrowListenerProperties(
    @DefaultValue("8") int concurrency,
    @DefaultValue("16") int attempts,
    @DefaultValue List<Duration> backOff,
    @DefaultValue List<Class<? extends Throwable>> notRetried,
    @DefaultValue("true") boolean autoStartup) {

  ListenerDefaults defaults() {
    return new ListenerDefaults(concurrency, attempts, backOff, notRetried, autoStartup);
  }
}
