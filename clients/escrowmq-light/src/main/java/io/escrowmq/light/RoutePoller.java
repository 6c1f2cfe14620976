package io.escrowmq.light;

import io.escrowmq.light.internal.ConsumerGroupSpec;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Periodically looks up the route of a topic. Thread-safe and non-blocking. */
final class RoutePoller {

  private static final Logger log = LoggerFactory.getLogger(RoutePoller.class);

  /**
   * The number of polls for a missing topic at the fast interval (190 ms, about one minute in
   * total). Later polls are 2 s apart.
   */
  private static final int MAX_FAST_POLLS = 300;

  private static final long FAST_POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(190);
  private static final long MISSING_POLL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long DEFAULT_POLL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final TopicRouteCache topicRouteCache;
  private final ConsumerGroupSpec consumerGroupSpec;
  private final String topic;
  private final Consumer<PublishedRoute> watcher;
  private final AtomicBoolean polling = new AtomicBoolean();
  private volatile long nextNanos;
  private volatile @Nullable PublishedRoute route;
  private volatile @Nullable ClientException lastFailure;
  private int polls;

  /**
   * Creates a poller, which first polls when {@link #tick} is called.
   *
   * @param watcher receives each route; must not block
   */
  RoutePoller(
      TopicRouteCache topicRouteCache,
      ConsumerGroupSpec consumerGroupSpec,
      String topic,
      Consumer<PublishedRoute> watcher) {
    this.topicRouteCache = topicRouteCache;
    this.consumerGroupSpec = consumerGroupSpec;
    this.topic = topic;
    this.watcher = watcher;
    this.nextNanos = topicRouteCache.clock().nanos();
  }

  /** Returns the latest route, or null until a name server has responded. */
  @Nullable PublishedRoute route() {
    return route;
  }

  void tick(long nowNanos) {
    if (nowNanos - nextNanos >= 0) {
      poll();
    }
  }

  void poll() {
    if (polling.compareAndSet(false, true)) {
      ClientFutures.whenComplete(topicRouteCache.query(topic), this::onResult);
    }
  }

  private void onResult(@Nullable PublishedRoute fresh, @Nullable ClientException failure) {
    ClientException found = fresh == null ? failure : permissionFailure(fresh);
    if (found != null && lastFailure == null && !topicRouteCache.isClosed()) {
      log.warn(
          "{} cannot receive messages and will retry: {}", consumerGroupSpec, found.getMessage());
    }
    lastFailure = found;
    if (fresh != null) {
      if (route == null && !fresh.exists() && !isRetryTopic()) {
        log.info("{} is waiting for topic {} to be created", consumerGroupSpec, topic);
      }
      route = fresh;
      watcher.accept(fresh);
    }
    nextNanos = topicRouteCache.clock().nanos() + intervalAfter(fresh);
    polling.set(false);
  }

  private long intervalAfter(@Nullable PublishedRoute fresh) {
    if (fresh != null && (fresh.exists() || isRetryTopic())) {
      return DEFAULT_POLL_INTERVAL_NANOS;
    }
    return fresh != null && polls++ < MAX_FAST_POLLS
        ? FAST_POLL_INTERVAL_NANOS
        : MISSING_POLL_INTERVAL_NANOS;
  }

  /**
   * Whether this is the group's retry topic, which a broker creates when the group's first member
   * joins.
   */
  boolean isRetryTopic() {
    return topic.equals(consumerGroupSpec.retryTopic());
  }

  private @Nullable ClientException permissionFailure(PublishedRoute fresh) {
    return fresh.exists() && fresh.readableBrokers().isEmpty()
        ? new ClientException(
            ClientException.Kind.REFUSED,
            "topic " + topic + " is not readable: give it the read permission")
        : null;
  }

  /**
   * Returns the last failure. Before the first response, having no reachable name server also
   * counts as a failure.
   */
  Optional<ClientException> lastFailure() {
    return Optional.ofNullable(lastFailure)
        .or(() -> route == null ? topicRouteCache.outage() : Optional.empty());
  }
}
