package io.escrowmq.light;

import io.escrowmq.light.internal.Group;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically looks up the route of a topic. Thread-safe and non-blocking.
 */
final class TopicWatch {

  private static final Logger log = LoggerFactory.getLogger(TopicWatch.class);

  /**
   * A missing topic is polled every 200 ms for one minute, and then every 2 s.
   */
  private static final int EAGER_LOOKS = 300;

  private static final long EAGER_NANOS = TimeUnit.MILLISECONDS.toNanos(190);
  private static final long MISSING_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long USUAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Routes routes;
  private final Group group;
  private final String topic;
  private final Consumer<Route> watcher;
  private final AtomicBoolean looking = new AtomicBoolean();
  private volatile long nextNanos;
  private volatile @Nullable Route route;
  private volatile @Nullable ClientException trouble;
  private int looks;

  /**
   * Creates a poller, which first polls when {@link #care} is called.
   * @param watcher receives each route; must not block
   */
  TopicWatch(Routes routes, Group group, String topic, Consumer<Route> watcher) {
    this.routes = routes;
    this.group = group;
    this.topic = topic;
    this.watcher = watcher;
    this.nextNanos = routes.clock().nanos();
  }

  /**
   * Returns the latest route, or null until a name server has responded.
   */
  @Nullable Route route() {
    return route;
  }

  void care(long nowNanos) {
    if (nowNanos - nextNanos >= 0) {
      look();
    }
  }

  void look() {
    if (looking.compareAndSet(false, true)) {
      Futures.then(routes.ask(topic), this::found);
    }
  }

  private void found(@Nullable Route fresh, @Nullable ClientException failure) {
    ClientException found = fresh == null ? failure : troubleWith(fresh);
    if (found != null && trouble == null && !routes.isClosed()) {
      log.warn("{} cannot receive and will retry: {}", group, found.getMessage());
    }
    trouble = found;
    if (fresh != null) {
      if (route == null && !fresh.exists() && !isRetryTopic()) {
        log.info("{} waits for a first message to {}", group, topic);
      }
      route = fresh;
      watcher.accept(fresh);
    }
    nextNanos = routes.clock().nanos() + pauseAfter(fresh);
    looking.set(false);
  }

  private long pauseAfter(@Nullable Route fresh) {
    if (fresh != null && (fresh.exists() || isRetryTopic())) {
      return USUAL_NANOS;
    }
    return fresh != null && looks++ < EAGER_LOOKS ? EAGER_NANOS : MISSING_NANOS;
  }

  /**
   * Whether this is the group's retry topic, which a broker creates when the group's first member joins.
   */
  boolean isRetryTopic() {
    return topic.equals(group.retryTopic());
  }

  private @Nullable ClientException troubleWith(Route fresh) {
    return fresh.exists() && fresh.readers().isEmpty()
        ? new ClientException(
            ClientException.Kind.REFUSED,
            "topic " + topic + " may not be read: give it the read permission")
        : null;
  }

  /**
   * Returns the last failure. Before the first response, having no reachable name server also counts as a failure.
   */
  Optional<ClientException> trouble() {
    return Optional.ofNullable(trouble)
        .or(() -> route == null ? routes.outage() : Optional.empty());
  }
}
