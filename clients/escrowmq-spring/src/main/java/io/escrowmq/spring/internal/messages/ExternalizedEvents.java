package io.escrowmq.spring.internal.messages;

import io.escrowmq.spring.internal.transactions.SavepointAwareCallback;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.messaging.Message;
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

  private final Map<SentEvent, Counts> sent = new ConcurrentHashMap<>();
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

  /** Runs the send, or returns empty if a message of the other sender takes its place. */
  public <T> Optional<T> sendOnce(Object payload, MessageDraft draft, Supplier<T> send) {
    boolean externalized = payload instanceof Message<?> && payload.equals(EXTERNALIZING.get());
    Object event = payload instanceof Message<?> message ? message.getPayload() : payload;
    // Equal strings and numbers can be one object.
    if (externalized && !BeanUtils.isSimpleProperty(event.getClass())) {
      tracked.put(event.getClass(), true);
    }
    if (!tracked.computeIfAbsent(event.getClass(), ExternalizedEvents::isAnnotated)) {
      return Optional.of(send.get());
    }
    Stream.generate(collected::poll).takeWhile(Objects::nonNull).forEach(sent::remove);
    Counts counts = sent.computeIfAbsent(new SentEvent(event, draft), it -> new Counts());
    Optional<T> result = new Call(counts, externalized).run(send);
    if (result.isEmpty() && reported.add(event.getClass())) {
      log.warn(
          "Both the application and the Modulith integration send {} to {}. The second send of each"
              + " event is skipped, with its keys, ordering key and headers. Set"
              + " escrowmq.modulith.enabled=false, or remove the application's send",
          event.getClass().getName(),
          draft.topic());
    }
    return result;
  }

  private static boolean isAnnotated(Class<?> type) {
    return !type.isEnum()
        && MergedAnnotations.from(type, SearchStrategy.TYPE_HIERARCHY)
            .isPresent("org.springframework.modulith.events.Externalized");
  }

  /** An event gets as many messages as the sender with more calls has requested. */
  private static final class Counts {
    private final long[] callsBySender = new long[2];
    private long messages;

    /** Returns whether the call needs a message of its own. */
    synchronized boolean add(int sender) {
      boolean sends = ++callsBySender[sender] > messages;
      messages += sends ? 1 : 0;
      return sends;
    }

    synchronized void remove(int sender, boolean sends) {
      callsBySender[sender]--;
      messages -= sends ? 1 : 0;
    }
  }

  /** One call of a sender, which counts unless it fails or is rolled back. */
  private static final class Call extends SavepointAwareCallback {
    private final Counts counts;
    private final int sender;
    private final boolean sends;
    private boolean undone;
    private boolean succeeded;

    Call(Counts counts, boolean externalized) {
      this.counts = counts;
      this.sender = externalized ? 1 : 0;
      this.sends = counts.add(sender);
    }

    <T> Optional<T> run(Supplier<T> send) {
      if (TransactionSynchronizationManager.isSynchronizationActive()) {
        TransactionSynchronizationManager.registerSynchronization(this);
      }
      try {
        T result = sends ? send.get() : null;
        if (result instanceof CompletableFuture<?> pending) {
          CompletableFuture<?> unused = pending.whenComplete((done, e) -> undoIf(e != null));
        }
        return Optional.ofNullable(result);
      } catch (RuntimeException e) {
        undoIf(true);
        throw e;
      }
    }

    private synchronized void undoIf(boolean failed) {
      if (failed && !undone) {
        undone = true;
        counts.remove(sender, sends);
      }
    }

    @Override
    protected void onUndone() {
      undoIf(true);
    }

    /** The only sign of success for a method that has joined a completed transaction. */
    @Override
    public void afterCommit() {
      succeeded = true;
    }

    @Override
    public void afterCompletion(int status) {
      undoIf(status != STATUS_COMMITTED && !succeeded);
    }
  }

  /** Lasts as long as the event, because a listener may forward the event on any thread. */
  private final class SentEvent extends WeakReference<Object> {
    private final List<@Nullable Object> identity;

    SentEvent(Object event, MessageDraft draft) {
      super(event, collected);
      int content = System.identityHashCode(event) ^ draft.body().hashCode();
      identity =
          Arrays.<@Nullable Object>asList(content, draft.topic(), draft.tag(), draft.deliverAt());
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
