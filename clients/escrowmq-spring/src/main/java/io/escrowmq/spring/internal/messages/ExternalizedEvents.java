package io.escrowmq.spring.internal.messages;

import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.messaging.Message;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Sends an event once if both the Modulith integration and the application send it. Events are
 * compared by identity, because two equal payments are two payments. Thread-safe.
 */
public final class ExternalizedEvents {
  private static final Logger log = LoggerFactory.getLogger(ExternalizedEvents.class);
  private static final ThreadLocal<Object> EXTERNALIZING = new ThreadLocal<>();

  /** Whether the objects of a class are tracked, which is also true once one was externalized. */
  private final Map<Class<?>, Boolean> tracked = new ConcurrentHashMap<>();

  /** The value is true if the integration has sent the event, and false for the application. */
  private final Map<SentEvent, Boolean> sent = new ConcurrentHashMap<>();

  private final ReferenceQueue<Object> collected = new ReferenceQueue<>();
  private final Set<Class<?>> reported = ConcurrentHashMap.newKeySet();

  /** Runs a send of the Modulith integration. */
  public static void externalize(Message<?> message, Runnable send) {
    EXTERNALIZING.set(message);
    try {
      send.run();
    } finally {
      EXTERNALIZING.remove();
    }
  }

  /** Runs the send, unless the other of the two senders has sent this event. */
  public void sendOnce(Object payload, MessageDraft draft, Runnable send) {
    boolean externalized = payload instanceof Message<?> && payload.equals(EXTERNALIZING.get());
    Object event = payload instanceof Message<?> message ? message.getPayload() : payload;
    // Equal strings and numbers can be one object.
    if (externalized && !BeanUtils.isSimpleProperty(event.getClass())) {
      tracked.put(event.getClass(), true);
    }
    if (!tracked.computeIfAbsent(event.getClass(), ExternalizedEvents::isAnnotated)) {
      send.run();
      return;
    }
    SentEvent key = new SentEvent(event, draft);
    Boolean first = sent.putIfAbsent(key, externalized);
    if (first == null) {
      key.track(send);
    } else if (first == externalized) {
      send.run();
    } else if (reported.add(event.getClass())) {
      log.warn(
          "Both the application and the Modulith integration send {} to {}. The second send of each"
              + " event is skipped, with its keys, ordering key and headers. Set"
              + " escrowmq.modulith.enabled=false, or remove the application's send",
          event.getClass().getName(),
          draft.topic());
    }
  }

  private static boolean isAnnotated(Class<?> type) {
    return !type.isEnum()
        && MergedAnnotations.from(type, SearchStrategy.TYPE_HIERARCHY)
            .isPresent("org.springframework.modulith.events.Externalized");
  }

  /** Lasts as long as the event, because a listener may forward the event on any thread. */
  private final class SentEvent extends WeakReference<Object>
      implements TransactionSynchronization {
    private final List<@Nullable Object> identity;
    private final Set<Object> laterSavepoints = Collections.newSetFromMap(new IdentityHashMap<>(0));

    SentEvent(Object event, MessageDraft draft) {
      super(event, collected);
      int content = System.identityHashCode(event) ^ draft.body().hashCode();
      identity =
          Arrays.<@Nullable Object>asList(content, draft.topic(), draft.tag(), draft.deliverAt());
    }

    void track(Runnable send) {
      Stream.generate(collected::poll).takeWhile(Objects::nonNull).forEach(sent::remove);
      try {
        send.run();
      } catch (RuntimeException e) {
        sent.remove(this);
        throw e;
      }
      if (TransactionSynchronizationManager.isSynchronizationActive()) {
        TransactionSynchronizationManager.registerSynchronization(this);
      }
    }

    @Override
    public void savepoint(Object savepoint) {
      laterSavepoints.add(savepoint);
    }

    @Override
    public void savepointRollback(Object savepoint) {
      if (!laterSavepoints.contains(savepoint)) {
        sent.remove(this);
      }
    }

    @Override
    public void afterCompletion(int status) {
      if (status != STATUS_COMMITTED) {
        sent.remove(this);
      }
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof SentEvent that
          && refersTo(that.get())
          && identity.equals(that.identity);
    }

    @Override
    public int hashCode() {
      return identity.hashCode();
    }
  }
}
